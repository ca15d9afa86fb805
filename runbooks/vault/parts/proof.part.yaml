part: vault/proof
description: Proves that the servers of the target `waking` vote at their addresses, and take a client's write.
needs: { steps: [ server ], targets: [ waking ] }

steps:
  - id: votes
    title: Wait until each of them votes at its own address
    hosts: waking
    wait:
      within: 3m               # the autopilot watches a new server first
      every: 2s
      until:
        - raft_log: { path: "{{outputs.server.raft_dir}}", state_file: "{{outputs.server.data_dir}}/vault.db" }
          that: >-
            outputs.server.storage == "consul" or (result.servers ?? []).any(s => (s.voter or outputs.server.observer)
            and (s.address in [outputs.server.rpc_address, outputs.server.own_rpc_address]
            or empty(outputs.server.own_rpc_address) and s.id == outputs.server.node_id))
          message: it has no vote; `vault operator raft autopilot state` says why
        - http:
            api: vault
            path: /v1/sys/leader
            headers: &proxied { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
          parse: json
          that: outputs.server.redacted or not empty(result.body?.leader_address)   # then only the write tells
          message: it knows no active server

  - id: write
    title: Write through each of them
    why: Vault stores a wrapped answer like any secret. That needs no token, which nobody can get from a sealed Vault.
    hosts: waking
    when: run.mode == "run"
    sensitive: true
    timeout: 20s
    retry: { attempts: 15, delay: 3s }   # an election may come between
    http:
      api: vault
      path: /v1/sys/internal/ui/mounts
      headers: { X-Vault-Wrap-TTL: 5m, X-Vault-Token: "{{null}}", X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
    parse: json
    outputs: { token: result.value.wrap_info.token }

  - id: read-back
    title: Read it back
    why: Unwrapping also deletes it.
    hosts: waking
    when: run.mode == "run"
    timeout: 20s
    retry: { attempts: 10, delay: 2s }
    env: { VAULT_TOKEN: "{{outputs.write.token}}" }
    http: { api: vault, path: /v1/sys/wrapping/unwrap, method: POST, headers: *proxied, idempotent: true }
    undo: none
