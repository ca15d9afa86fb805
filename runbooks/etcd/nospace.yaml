runbook: etcd/nospace
title: Make an etcd cluster take writes again that has reached its quota
description: |
  etcd has raised the alarm NOSPACE, and answers writes with "database space exceeded". Old revisions are compacted,
  each member gives the space back, and the alarm is lifted. Every key keeps its current value.
owner: platform-team
risk: destructive
applies_to: { group: etcd }

params:
  keep: { type: int, default: 0, min: 0, description: How many revisions before the current one stay }

diagnose:
  survey: etcd/survey
  rank: start
  when: found.over_quota
  does: Compact and defragment the database, and lift the alarm NOSPACE
  loses: earlier revisions of keys, but no current value

steps:
  - include: etcd/look
  - include: etcd/ready

  - id: no-space
    title: Does this runbook fit the outage?
    symptom: { that: outputs.way.over_quota, message: no member with a leader has reached its quota }

  - id: choose
    pick:
      serving: { from: "led:&holders:!moved", at_least: 0 }
      working: { from: "led:&holders", at_least: 0 }

  - id: safe
    title: Can the members give space back?
    require:
      - that: [ outputs.way.works, empty(targets.foreign) ]
        message: "there is no leader, or more than one cluster: see `refloat diagnose`"
      - every: { hosts: working, that: '"CORRUPT" not in outputs.see.live.alarms' }
        message: "etcd has also raised the alarm CORRUPT, which would be lifted too: replace that member first"
      - every: { hosts: working, that: outputs.see.disk.free > outputs.see.live.db_size }
        message: "a member writes a second copy of its database: free some space on its disk"

  - id: agree
    title: Confirm the compaction
    confirm:
      message: |
        All revisions before the last {{params.keep + 1}} are dropped, and every key keeps its value. Watchers that are
        behind must read again. {{targets.working}} each stop answering for a moment, one after the other.
      type: "{{params.cluster}}"

  - id: compact
    title: Drop old revisions
    hosts: hub
    timeout: 30m
    env: { REVISION: "{{max(outputs.see.live.revision - params.keep, 1)}}" }
    run:
      idempotent: true
      command: |
        said=$(etcdctl --command-timeout 30m compact --physical "$REVISION" 2>&1) ||
          case $said in *'has been compacted'*) ;; *) echo "$said" >&2 && exit 1 ;; esac
    undo: none

  - id: shrink
    title: Give the space back
    hosts: working
    rolling: 1
    steps:
      - id: defragment
        timeout: 30m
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
    hosts: hub
    run: { command: etcdctl alarm disarm, idempotent: true }
    retry: { attempts: 5, delay: 2s }
    undo: none

  - include: etcd/proof

outputs:
  members: targets.working.map(h => h.name)
