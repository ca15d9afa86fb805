runbook: postgres/try-write
title: Does PostgreSQL take a write?
description: |
  For `refloat diagnose --try-write`. It commits a row of a temporary table on the primary, and reads it back.
owner: dba
risk: reversible
applies_to: { group: postgres }
include: postgres/access

steps:
  - id: cluster
    inspect: { system: postgres, require: read, pick: [ leader ] }

  - id: leads
    title: Is there a primary?
    require: { that: not empty(targets.leader), message: there is no primary; see `refloat diagnose` }

  - id: write
    title: Commit a row on the primary, and read it back
    why: Only a commit shows that no synchronous standby is missing. Its table is temporary.
    hosts: leader
    run: { script: control.sh, args: [ commit ], idempotent: true }
    parse: bool
    repeat: { until: { that: outputs.write.value, message: the primary is still starting }, at_most: 2 }
    undo: none
