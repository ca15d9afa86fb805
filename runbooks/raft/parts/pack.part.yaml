part: raft/pack
description: Packs the safety copy where there is room. Its `value` is the path of the copy afterwards.
needs: { steps: [ cluster ], parts: [ raft/safety-copy ] }

steps:
  - id: pack
    title: Pack the backup
    why: The archive has the same data in less room.
    hosts: to_back_up
    when: params.safety_copy and outputs.cluster.safety_copies[host.name].archive != null
    timeout: 6h                # gzip packs about 1 GB a minute
    run:
      script: pack.sh
      args:
        - "{{outputs.cluster.safety_copies[host.name].folder}}"
        - "{{outputs.cluster.safety_copies[host.name].archive}}"
      idempotent: true
    undo: none
