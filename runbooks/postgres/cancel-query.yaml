runbook: postgres/cancel-query
title: End the query behind which other sessions wait
description: |
  Shows the session that holds most others up on the primary, and asks. It cancels that query, or ends the session if it
  is idle in a transaction. The transaction is rolled back. A session that has gone on meanwhile is left alone.
owner: dba
risk: destructive
applies_to: { group: postgres }
include: postgres/access
lock: "postgres-{{params.cluster}}"

params:
  pid: { type: int, min: 1, optional: true, description: "The process that is meant; the run refuses to end another" }

diagnose:
  survey: postgres/survey
  rank: rejoin
  when: found.ways.cancel.recommended
  params: { pid: "{{found.blocker}}" }
  does: End the query of process {{found.blocker}} on {{found.primary}}, so that the others go on
  loses: the open transaction of that process

steps:
  - stage: Read the servers
    id: cluster                # refuses if another process than `pid` holds the others up
    inspect: { system: postgres, require: cancel, pick: [ leader ] }

  - stage: Check that it is safe
    id: is-due
    title: Do sessions wait for a client?
    symptom: { that: empty(outputs.cluster.needless), message: "{{outputs.cluster.needless}}" }

  - stage: Confirm
    id: agree
    confirm:
      message: |
        Sessions on {{targets.leader}} wait for {{outputs.cluster.question}}.
        Its transaction is rolled back, and its client gets an error.
      type: "{{targets.leader.one.name}}"

  - stage: End the query
    id: cancel
    title: Cancel it, if others still wait for it
    hosts: leader
    run:
      script: control.sh
      args: [ cancel, "{{outputs.cluster.plan.pid}} {{outputs.cluster.plan.began}}" ]
      idempotent: true
    parse: bool
    undo: none
    why: A transaction that is rolled back can only be sent again.

  - stage: Prove that PostgreSQL works
    id: freed
    title: Has it let the others go?
    hosts: leader
    wait:
      within: 1m
      until:
        command: { script: control.sh, args: [ blocks, "{{outputs.cluster.plan.pid}} {{outputs.cluster.plan.began}}" ] }
        parse: bool
        that: not result.value
        message: sessions still wait for it

  - id: prove
    hosts: leader
    steps:
      - include: postgres/proof

outputs:
  ended: targets.leader.one.outputs.cancel.value
