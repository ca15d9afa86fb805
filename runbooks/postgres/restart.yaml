runbook: postgres/restart
title: Restart the servers that do not listen on all their addresses
description: |
  A server that starts before its address exists goes on without it, and never tries again. This restarts such servers
  one at a time, and changes no setting. It ends their sessions, and loses no commit.
owner: dba
risk: reversible
applies_to: { group: postgres }
include: postgres/access
lock: "postgres-{{params.cluster}}"

diagnose:
  survey: postgres/survey
  rank: start
  when: found.ways.restart.recommended
  left_out: "{{found.ways.restart.left_out}}"
  does: Restart PostgreSQL on {{join(found.to_restart)}}, which ends the sessions there

steps:
  - stage: Read the servers
    id: cluster                # refuses if another server may have been promoted
    inspect: { system: postgres, require: restart, pick: [ leader, silent, to_restart ] }

  - stage: Check that it is safe
    id: is-due
    title: Does a server lack an address?
    symptom: { that: empty(outputs.cluster.needless), message: "{{outputs.cluster.needless}}" }

  - id: same-settings
    title: Would it start with the settings that it has now?
    require:
      every:
        hosts: to_restart
        command: { script: control.sh, args: [ pending ] }
        parse: lines
        that: empty(result.value)
        timeout: 1m
      message: its settings have an error, or a change that waits for a restart. Check those lines, and restart it by hand

  - id: agree
    when: not empty(targets.silent)
    confirm:
      message: >-
        {{targets.silent}} cannot be reached. Go on only if no standby was promoted: there would be two primaries.

  - stage: Restart the servers
    id: restart
    title: Restart PostgreSQL
    hosts: to_restart
    rolling: 1
    timeout: 1h                # its stop writes all dirty buffers
    service: { name: "{{outputs.server.unit}}", state: restarted }
    undo: none
    why: It keeps its data and its settings.

  - stage: Prove that PostgreSQL works
    id: prove
    hosts: leader
    steps:
      - include: postgres/proof

  - id: restarted
    inspect: { again: cluster, servers: to_restart, require: read, as: now }

  - id: listens
    title: Does each listen on all its addresses?
    when: run.mode == "run"
    require:
      every: { hosts: to_restart, that: empty(outputs.now.unbound) }
      message: it still lacks an address; its log says why

outputs:
  restarted: outputs.cluster.targets.to_restart
