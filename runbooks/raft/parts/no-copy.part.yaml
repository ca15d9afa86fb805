part: raft/no-copy
description: Declares the params of the safety copy, and asks before a run without one.
needs: { targets: [ to_back_up ] }

params:
  safety_copy: { type: bool, default: true, description: Whether to back up the data before it is changed }
  copy_to: { type: path, optional: true, description: "A folder on the servers for it, if their disk lacks room" }

steps:
  - id: no-copy
    title: Keep no backup?
    when: [ not params.safety_copy, not empty(targets.to_back_up) ]
    confirm:
      message: >-
        With safety_copy=false, the data of {{join(targets.to_back_up)}} is not backed up. Nothing can bring back
        what this run overrules or damages there.
