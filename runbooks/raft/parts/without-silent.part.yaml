part: raft/without-silent
description: Asks at a terminal before an election that leaves out a silent member. It follows raft/may-start.
needs: { parts: [ raft/may-start ] }

steps:
  - id: accept-silent
    title: Confirm a start without the silent servers
    when: [ empty(outputs.quorum.start.loses), not empty(outputs.quorum.start.silent) ]
    confirm:
      optional: true           # no reading shows an old disk, so only a person can object
      loses: outputs.quorum.at_risk.start
      message: >-
        {{join(outputs.quorum.start.silent)}} cannot be {{"reached" if outputs.quorum.at_risk.start.subset(outputs.quorum.are.silent) else "read"}},
        and may have the last writes if a disk of the others was restored from a backup or an image. In that case, answer
        no, and bring {{join(outputs.quorum.start.silent)}} back first.
