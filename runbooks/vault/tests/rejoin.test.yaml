test: vault/rejoin
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
params: { joining: vault-3 }
answers: { holders: "yes", agree: "yes", key: one-key }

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
    facts:
      raft_log *: &log
        term: 3
        index: 50
        since: 40
        servers:
          - { id: v1, address: "10.0.0.1:8201", voter: true }
          - { id: v2, address: "10.0.0.2:8201", voter: true }
          - { id: v3, address: "10.0.0.3:8201", voter: true }
    commands:
      "*/node-id *": { stdout: "" }
      reach.sh 2 *: &closed { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      reach.sh 3 *: *closed
      reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200", "127.0.0.1:8100" ] }' }
      resolve.sh *: { stdout: address host short ip own }
      blocked.sh *: { stdout: "false" }
      sync -f /data: {}
  vault-1:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
    http:
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1, raft_committed_index: 50 } }
  vault-2:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
  vault-3:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v3, cluster_addr: "https://10.0.0.3:8201", data_dir: /data }
      raft_log *: { damage: vault.db is not a database }
    after: { unsealed: { facts: { raft_log *: *log } } }

cases:
  - name: damaged data is moved aside
    expect:
      outcome: ok
      files: { vault-3: { "/data/vault.db.old-{{run.id}}": x, "/data/raft.old-{{run.id}}/raft.db": x } }

  - name: without retry_join it is told whom to join
    world:
      vault-3:
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: { json: { type: shamir, initialized: false, sealed: true } }
          https://127.0.0.1:8200/v1/sys/storage/raft/join: { json: { joined: true } }
        after:
          join:
            http:
              https://127.0.0.1:8200/v1/sys/seal-status:
                json: { type: shamir, initialized: true, sealed: false, t: 3, progress: 0 }
    expect: { outcome: ok, changed: [ join ] }

  - name: a failed join shows Vault's error
    world:
      vault-3:
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: { json: { type: shamir, initialized: false, sealed: true } }
          https://127.0.0.1:8200/v1/sys/storage/raft/join: { status: 500, json: { errors: [ failed to get raft challenge ] } }
    expect: { outcome: failed, message: "it cannot join: failed to get raft challenge" }

  - name: it is a member with its data
    params: { joining: vault-2 }
    expect: { outcome: refused, step: outside, message: vault/unseal is enough }

  - name: no server is active
    world: { vault-1: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } } } } }
    expect: { outcome: refused, step: cluster-safe, message: exactly one active server }

  - name: the cluster needs its vote
    params: { joining: vault-2, discard_data: true }
    expect: { outcome: refused, step: cluster-safe, message: would lose its quorum }

  - name: the third voter is sealed, and SSH does not reach it
    params: { joining: vault-2, discard_data: true }
    world:
      vault-1: { commands: { reach.sh 3 *: { stdout: '{ "open": [ "10.0.0.3:8200" ], "silent": [] }' } } }
      vault-3: { unreachable: true }
    expect: { outcome: refused, step: cluster-safe, message: would lose its quorum }

  - name: the active server was initialized anew, and the other has the real data
    params: { joining: vault-2 }
    world:
      vault-1:
        facts:
          raft_log *:
            term: 2
            index: 30
            since: 1
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
    expect: { outcome: refused, step: cluster-safe, message: may be newer }

  - name: it has the node ID of another server
    world:
      vault-3:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v2, cluster_addr: "https://10.0.0.3:8201", data_dir: /data }
    expect: { outcome: refused, step: cluster-safe, message: the same node ID }

  - name: the leader is lost while the person confirms
    world:
      vault-1: { after: { agree: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } } } } } }
    expect: { outcome: refused, step: leads, unchanged: [ vault-3 ] }
