test: vault/remove-peer
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
params: { ids: [ v3 ], token: hvs.operator }
answers: { agree: "yes" }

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
      raft_log *:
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
      may-remove.sh *: {}
  vault-1:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
    http:
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1, raft_committed_index: 50 } }
      https://127.0.0.1:8200/v1/sys/storage/raft/remove-peer: { status: 204 }
    after:
      remove:
        facts:
          raft_log *:
            term: 3
            index: 51
            since: 51
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
              - { id: v2, address: "10.0.0.2:8201", voter: true }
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
    unreachable: true

cases:
  - name: a server that is gone is removed
    expect: { outcome: ok, changed: [ remove ] }

  - name: Raft does not have it
    params: { ids: [ v4 ] }
    expect: { outcome: refused, step: gone, message: "v1, v2, v3" }

  - name: it is there
    params: { ids: [ v2 ] }
    expect: { outcome: refused, step: gone, message: is there with its data }

  - name: it answers
    world: { vault-1: { commands: { reach.sh 3 *: { stdout: '{ "open": [], "not_down": [ "10.0.0.3:8201" ] }' } } } }
    expect: { outcome: refused, step: gone, message: still answers }

  - name: there is no token
    params: { token: null }
    expect: { outcome: refused, step: has-token, message: VAULT_TOKEN }
