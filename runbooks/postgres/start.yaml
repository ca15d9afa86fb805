runbook: postgres/start
title: Start the servers that are stopped, and never a second primary
description: |
  Starts the stopped standbys that can follow as they are, and the primary if no server has taken its place. It loses
  nothing. A fenced server stays stopped: postgres/rejoin brings it back.
owner: dba
risk: reversible
applies_to: { group: postgres }
include: postgres/cluster
lock: "postgres-{{params.cluster}}"
targets: { sources: postgres }

diagnose:
  survey: postgres/survey
  rank: start
  when: not empty(found.to_start)
  does: Start PostgreSQL on {{join(found.to_start)}}

steps:
  - include: postgres/read
  - include: postgres/compare
  - include: postgres/in-charge
  - include: postgres/stopped

  - id: is-stopped
    symptom:
      that: not empty(targets.sleepers) or not targets.head.any(h => h.outputs.server.running)
      message: nothing is stopped that a start would bring back

  - id: has-primary
    require:
      - that: not empty(targets.head)
        message: no primary with its data can be reached, or it is fenced. Bring it back, or run postgres/failover
      - that: empty(targets.ahead)
        message: "{{targets.ahead}} may have newer data than {{targets.head}}: see `refloat diagnose`"
      - that: not targets.head.any(h => h.outputs.server.disk_full)
        message: the disk of {{targets.head}} is full. Free some space, but delete nothing in pg_wal

  - id: only-one
    title: Is there no other primary?
    when: not empty(targets.resting)
    require:
      - every:
          hosts: "copies:!head"
          command: { script: postgres.sh, args: [ leads ] }
          parse: bool
          timeout: 1m
          that: not result.value
        message: another server runs as a primary
      - that: empty(targets.fed)
        message: "{{targets.fed}} streams from a server that refloat cannot ask, and that may be the primary"

  - id: agree
    when: not empty(targets.resting) and not empty(targets.silent)
    confirm:
      message: |
        {{targets.silent}} cannot be reached. Start {{targets.resting}} only if no standby was promoted in its place.
        Otherwise there are two primaries.

  - id: start-standbys         # first, so that they get its WAL before a checkpoint removes it
    hosts: sleepers
    tolerate: "100%"           # the primary starts in any case; `follows` then fails
    service: &start { name: "{{outputs.server.unit}}", state: started }

  - id: start-primary
    hosts: resting
    still: only-one
    service: *start

  - { include: postgres/commit, hosts: head }

  - id: link
    hosts: sleepers
    gather:
      it: { command: { script: postgres.sh, args: [ read ] }, parse: json, timeout: 3m }

  - id: follows
    why: It only waits.
    hosts: sleepers
    when: outputs.link.it?.upstream_answers == true or outputs.link.it?.running != true
    timeout: 24h
    run: { script: postgres.sh, args: [ catch_up, "{{outputs.head.server.last_record}}" ], idempotent: true }
    undo: none

outputs:
  primary: targets.head.one.name
  started: union(targets.resting, targets.sleepers).map(h => h.name)
  cut_off: targets.sleepers.filter(h => h.outcomes.follows != "changed").map(h => h.name)
