test: vault/server
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status:
        json: { type: shamir, initialized: true, sealed: false, t: 3, progress: 0 }
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false, leader_address: v1, raft_committed_index: 50 } }
      https://127.0.0.1:8200/v1/sys/health: { status: 429 }
      https://127.0.0.1:8200/v1/sys/unseal: { json: { progress: 0 } }
      https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { json: { wrap_info: { token: hvs.wrapping } } }
      https://127.0.0.1:8200/v1/sys/wrapping/unwrap: { json: {} }
    commands:
      raft.sh:
        stdout: >-
          { "term": 3, "index": 50, "since": 40, "leader": "", "servers": [
          { "voter": true, "id": "v1", "address": "10.0.0.1:8201" },
          { "voter": true, "id": "v2", "address": "10.0.0.2:8201" },
          { "voter": true, "id": "v3", "address": "10.0.0.3:8201" } ] }
      files.sh: { stdout: '{ "has_data": true }' }
      obstacle.sh *: { stdout: '{ "cause": "", "why": "", "disk_full": false }' }
      reach.sh 2 *: &closed { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      reach.sh 3 *: *closed
      reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200", "127.0.0.1:8100" ] }' }
      resolve.sh *: { stdout: address host short ip own }
  vault-1:
    commands:
      server.sh *:
        stdout: >-
          { "running": true,
          "node_id": "v1", "address": "10.0.0.1", "rpc_port": "8201", "manager": "systemd", "data_dir": "/data" }
  vault-2:
    commands:
      server.sh *:
        stdout: >-
          { "running": true,
          "node_id": "v2", "address": "10.0.0.2", "rpc_port": "8201", "manager": "systemd", "data_dir": "/data" }
  vault-3:
    commands:
      server.sh *:
        stdout: >-
          { "running": true,
          "node_id": "v3", "address": "10.0.0.3", "rpc_port": "8201", "manager": "systemd", "data_dir": "/data" }

cases:
  - name: a silent server is found in the Raft configuration by its name in DNS
    world:
      vault-3: { unreachable: true }
      "vault-[1:2]":
        commands:
          resolve.sh *: { stdout: "address host short ip own\nc.example:9201 c.example c 10.0.0.3 no" }
    expect:
      outcome: ok
      outputs: { rpc_address: { vault-3: "c.example:9201" }, data_dir: { vault-3: /data }, has_data: { vault-3: null } }

  - name: the inventory counts more
    inventory:
      "vault-[1:3]":
        groups: [vault_servers]
        vars: { vault_data_dir: /srv/vault, vault_rpc_address: "v.example:8201" }
    expect:
      outcome: ok
      outputs: { raft_dir: { vault-1: /srv/vault/raft }, rpc_address: { vault-1: "v.example:8201" } }

  - name: a service whose settings are not found may have data
    world:
      vault-1:
        commands:
          server.sh *: { stdout: '{ "running": false, "manager": "systemd" }' }
          files.sh: { stdout: '{ "has_data": false }' }
    expect: { outcome: ok, outputs: { has_data: { vault-1: null, vault-2: true } } }
