part: etcd/free-space
description: Drops all but `choice.keep` earlier revisions, defragments the hosts of `working`, and lifts the alarms.
needs: { parts: [ etcd/ready ], steps: [ choice ], targets: [ guide, working ] }

steps:
  - id: compact
    title: Drop old revisions
    hosts: guide
    timeout: "{{params.patience}}"
    env: { KEEP: "{{outputs.choice.keep}}" }
    run:
      idempotent: true
      command: |
        now=$(etcdctl get refloat/canary -w fields | sed -n 's/^"Revision" : //p' | grep .)
        said=$(etcdctl --command-timeout 30m compact --physical $((now > KEEP ? now - KEEP : 1)) 2>&1) ||
          case $said in *'has been compacted'*) ;; *) echo "$said" >&2 && exit 1 ;; esac
    undo: none

  - id: shrink
    title: Give the space back
    hosts: working
    rolling: 1
    steps:
      - id: defragment
        timeout: "{{params.patience}}"
        run: { command: etcdctl --command-timeout 30m defrag, idempotent: true }
        repeat:                # a follower may still be compacting
          at_most: 3
          delay: 5s
          until:
            command: etcdctl endpoint status -w json
            parse: json
            timeout: 30s
            that: outputs.server.quota < 0 or result.value[0].Status.dbSize < outputs.server.quota
            message: >-
              the current values fill the quota: delete keys, or raise `quota-backend-bytes` and restart each member.
              Then run this again
        undo: none

  - id: disarm
    title: Lift the alarm
    hosts: guide
    run: { command: etcdctl alarm disarm, idempotent: true }
    retry: { attempts: 5, delay: 2s }
    undo: none
