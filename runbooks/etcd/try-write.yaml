runbook: etcd/try-write
title: Does etcd take a write?
description: |
  For `refloat diagnose --try-write`. It writes a key of refloat's own through one member, reads it, and deletes it.
owner: platform-team
risk: reversible
applies_to: { group: etcd }
include: etcd/recovery

steps:
  - id: cluster
    inspect: { system: etcd, pick: [ guide ] }

  - id: leads
    title: Is there a leader?
    require: { that: outputs.cluster.leads, message: no member has a leader; see `refloat diagnose` }

  - id: write
    title: Write a test key, read it back, and delete it
    why: The key belongs to refloat.
    hosts: guide
    run:
      idempotent: true
      command: |
        etcdctl put refloat/try-write {{run.id}}
        [ "$(etcdctl get refloat/try-write --print-value-only)" = {{run.id}} ]
        etcdctl del refloat/try-write
    undo: none
