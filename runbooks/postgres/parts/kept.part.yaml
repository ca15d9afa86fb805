part: postgres/kept
description: Verifies that `server` still has the old data that its rejoin has promised to keep.
needs: { params: [ server, copy_to, safety_copy ] }

steps:
  - id: kept
    title: Is its old data kept?
    hosts: server
    when:
      - run.mode == "run"
      - (outputs.cluster.plan?.sets_aside ?? true) and params.safety_copy
      - outputs.server.system != ""   # it had a pg_control
    env: { COPY_TO: "{{params.copy_to}}" }
    require:
      command: { script: data.sh, args: [ kept ] }
      parse: bool
      that: result.value
      message: it follows the primary, but the copy of its old data is gone; `refloat copies` lists what is left
