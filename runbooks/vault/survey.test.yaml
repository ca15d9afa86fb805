test: vault/survey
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
    http:
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1, raft_committed_index: 50 } }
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
  - name: all is well
    expect: { outcome: ok, outputs: { state: healthy } }

  - name: a standby is sealed
    world:
      vault-2: &sealed
        http:
          https://127.0.0.1:8200/v1/sys/seal-status:
            json: { type: shamir, initialized: true, sealed: true, t: 3, progress: 0 }
          https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} }
    expect: { outcome: ok, outputs: { state: degraded, to_unseal: [ vault-2 ], to_rejoin: [] } }

  - name: a standby does not get the writes
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { raft_committed_index: 49 } } } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { catching_up: "vault-2 *" } } }

  - name: a standby does not reach the active server
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/health: { status: 474 } } } }
    expect: { outcome: ok, outputs: { state: degraded } }

  - name: a server hangs
    mode: check
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/seal-status: { unasked: timed out } } } }
    expect: { outcome: ok }

  - name: a disk is full
    world:
      vault-2:
        commands: { obstacle.sh *: { stdout: '{ "cause": "disk_full", "why": "no space", "disk_full": true }' } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { disk_full: "*vault-2*" } } }

  - name: the active server is the only one with disk space
    world:
      "vault-[2:3]":
        commands: { obstacle.sh *: { stdout: '{ "cause": "disk_full", "why": "no space", "disk_full": true }' } }
    expect: { outcome: ok, outputs: { state: outage, force: false } }

  - name: the seal's service is down while Vault works
    world:
      vault-2:
        commands:
          server.sh *:
            stdout: >-
              { "running": true, "seal": "transit", "seal_addr": "http://127.0.0.1:8100", "seal_mount": "transit",
              "seal_port": "127.0.0.1:8100",
              "node_id": "v2", "address": "10.0.0.2", "rpc_port": "8201", "manager": "systemd", "data_dir": "/data" }
          reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200" ] }' }
    expect: { outcome: ok, outputs: { state: degraded, causes: { seal: "*does not answer*" } } }

  - name: all are sealed
    world: { vault-1: *sealed, vault-2: *sealed, vault-3: *sealed }
    expect: { outcome: ok, outputs: { state: outage, to_unseal: [ vault-1, vault-2, vault-3 ], force: false } }

  - name: one is sealed, one is wiped, and one is silent
    world:
      vault-1: { unreachable: true }
      vault-2: *sealed
      vault-3: { commands: { files.sh: { stdout: '{ "has_data": false }' }, raft.sh: { stdout: "{}" } } }
    expect:
      outcome: ok
      outputs: { state: outage, to_unseal: [], force: true, survivors: [ vault-2 ], lost: [ vault-1, vault-3 ] }

  - name: only SSH does not reach the other two
    world:
      "vault-[1:2]": { unreachable: true }
      vault-3: { commands: { reach.sh 3 *: { stdout: '{ "open": [ "10.0.0.1:8200" ], "silent": [] }' } } }
    expect: { outcome: ok, outputs: { state: unknown, force: false } }

  - name: a lost majority has returned
    world:
      vault-1:
        commands: &recovered
          raft.sh:
            stdout: >-
              { "term": 4, "index": 45, "since": 1, "leader": "", "servers": [
              { "voter": true, "id": "v1", "address": "10.0.0.1:8201" } ] }
      vault-2: *sealed
      vault-3: *sealed
    expect: { outcome: ok, outputs: { state: degraded, to_unseal: [], to_rejoin: [ vault-2, vault-3 ] } }

  - name: it has unsealed itself, and the survivor no longer leads
    world:
      vault-1: { commands: *recovered, http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } } } }
      vault-2: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true } } } }
    expect:
      outcome: ok
      outputs: { state: outage, to_rejoin: [], force: false, causes: { two_leaders: "*two clusters*" } }

  - name: a standby has a new address
    world:
      vault-2:
        commands:
          server.sh *:
            stdout: >-
              { "running": true,
              "node_id": "v2", "address": "10.0.1.2", "rpc_port": "8201", "manager": "systemd", "data_dir": "/data" }
    expect: { outcome: ok, outputs: { state: degraded, to_rejoin: [ vault-2 ], outsiders: [] } }

  - name: Raft has a server that the inventory lacks
    params: { servers: "vault-[1:2]" }
    expect: { outcome: ok, outputs: { state: degraded, gone: [ { id: v3 } ] } }
