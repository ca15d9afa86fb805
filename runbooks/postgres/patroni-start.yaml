runbook: postgres/patroni-start
title: Start Patroni where it is stopped, first on the primary
description: |
  A standby whose Patroni starts first may be promoted without the last commits. So the primary goes first, and the others
  follow once it leads. A server with commits of its own stays stopped: postgres/patroni-rejoin brings it back.
owner: dba
risk: reversible
applies_to: { group: postgres }
include: postgres/access
lock: "postgres-{{params.cluster}}"

diagnose:
  survey: postgres/survey
  rank: start
  when: found.ways.patroni_start.recommended
  left_out: "{{found.ways.patroni_start.left_out}}"
  does: Start Patroni on {{join(found.patroni.to_start)}}
  loses: ""

steps:
  - stage: Read the servers
    id: cluster                # refuses if another server may have newer data than the primary
    inspect: { system: postgres, require: patroni_start, pick: [ leader, copies, to_start ] }

  - stage: Check that it is safe
    id: is-stopped
    title: Is Patroni stopped?
    symptom: { that: empty(outputs.cluster.needless), message: "{{outputs.cluster.needless}}" }

  - id: only-one
    title: Is there no other primary?
    require:
      every:
        hosts: "copies:!leader"
        that: not result.value
        command: { script: control.sh, args: [ leads ] }
        parse: bool
        timeout: 1m
      message: another server runs as a primary

  - id: agree
    when: outputs.cluster.question != ""   # names each server that may have commits which the primary lacks
    confirm:
      message: |
        {{outputs.cluster.question}}
        Start {{targets.leader}} only if no standby was promoted in its place.

  - stage: Start Patroni
    id: start-primary
    title: Start Patroni on the primary
    hosts: "to_start:&leader"
    still: only-one
    service: { name: "{{outputs.server.unit}}", state: started }

  - id: leads
    title: Wait until Patroni has made it the primary
    hosts: leader
    wait:
      within: 3m
      every: 1s
      progress: { command: { script: control.sh, args: [ progress ] }, parse: json }
      until:
        command: { script: control.sh, args: [ serves ] }
        parse: bool
        timeout: 1m
        that: result.value
        message: Patroni has not made it the primary; its log says why

  - id: start-standbys
    title: Start Patroni on the standbys
    hosts: "to_start:!leader"
    service: { name: "{{outputs.server.unit}}", state: started }

  - stage: Prove that PostgreSQL works
    id: follows
    title: Wait until each standby has replayed the primary's WAL
    hosts: "to_start:!leader"
    wait:
      within: 3m
      every: 1s
      progress: { command: { script: control.sh, args: [ progress ] }, parse: json }
      until:
        command: { script: control.sh, args: [ streams, "{{outputs.cluster.primary.last_record}}" ] }
        parse: bool
        timeout: 1m
        that: result.value
        message: it does not follow the primary; the log of Patroni says why

  - id: prove
    hosts: leader
    steps:
      - include: postgres/proof

outputs:
  primary: targets.leader.one.name
  started: outputs.cluster.targets.to_start
