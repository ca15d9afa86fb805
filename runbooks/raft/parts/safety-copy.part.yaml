part: raft/safety-copy
description: Keeps a copy of the data that the run may change. raft/pack packs it once the service is back.
needs: { steps: [ cluster, server ], parts: [ raft/no-copy ] }

steps:
  - id: backup
    title: Back up the data
    why: A snapshot from the API lacks what was not committed, and a server without a leader may refuse it.
    hosts: to_back_up
    when: params.safety_copy
    timeout: 6h
    env: { HOLDS: "{{json(outputs.cluster.safety_copies[host.name].holds)}}" }
    run:
      script: keep.sh
      args: [ "{{outputs.server.data_dir}}", "{{outputs.cluster.safety_copies[host.name].folder}}" ]
    done_when: { path: "{{outputs.cluster.safety_copies[host.name].folder}}" }
    backed_up: { path: "{{outputs.cluster.safety_copies[host.name].folder}}" }
    undo: none                 # the backup is needed even more then
