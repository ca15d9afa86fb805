runbook: consul/try-write
title: Does Consul take a write?
description: |
  For `refloat diagnose --try-write`. It writes a key of refloat's own through one server, reads it, and deletes it.
owner: platform-team
risk: reversible
applies_to: { group: consul_servers }
include: consul/access

params:
  servers: { type: hosts, default: consul_servers, description: "All servers of this datacenter, also those that are down" }
  datacenter: { type: string, optional: true, description: "The datacenter to try, if they are of several" }

steps:
  - id: cluster
    inspect: { system: consul, require: settings, params: { mixed: true, will_write: true }, pick: [ guide ] }

  - id: leads
    title: Is there a leader?
    require: { that: not empty(targets.guide), message: no server knows a leader; see `refloat diagnose` }

  - id: write
    title: Write a test key, read it back, and delete it
    why: The key belongs to refloat.
    hosts: guide
    timeout: 1m                # without a quorum that can write, it hangs
    run:
      idempotent: true
      command: |
        consul kv put refloat/try-write {{run.id}}
        [ "$(consul kv get refloat/try-write)" = {{run.id}} ]
        consul kv delete refloat/try-write
    undo: none
