runbook: vault/try-write
title: Does Vault take a write?
description: |
  For `refloat diagnose --try-write`. The active server stores a wrapped answer, and unwraps it. That tries
  its storage and its audit devices, and needs no token.
owner: platform-team
risk: reversible
applies_to: { group: vault_servers }
include: vault/access

params:
  servers: { type: hosts, default: vault_servers, description: "All servers of this cluster, also those that are down" }

steps:
  - id: cluster
    inspect: { system: vault, require: settings, pick: [ up ] }

  - id: choose
    pick: { active: { from: up, where: outputs.server.active, at_least: 0 } }

  - id: leads
    title: Is a server active?
    require: { that: not empty(targets.active), message: no server is active; see `refloat diagnose` }

  - id: write
    title: Store a test value
    hosts: active
    when: run.mode == "run"
    sensitive: true
    timeout: 20s
    http:
      api: vault
      path: /v1/sys/internal/ui/mounts
      headers: { X-Vault-Wrap-TTL: 5m, X-Vault-Token: "{{null}}", X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
    parse: json
    outputs: { token: result.value.wrap_info.token }

  - id: read-back
    title: Read it back
    why: Unwrapping also deletes it.
    hosts: active
    when: run.mode == "run"
    timeout: 20s
    env: { VAULT_TOKEN: "{{outputs.write.token}}" }
    http:
      api: vault
      path: /v1/sys/wrapping/unwrap
      method: POST
      headers: { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
      idempotent: true
    undo: none
