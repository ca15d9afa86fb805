test: vault/try-write
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status: { json: { type: shamir, initialized: true, sealed: false, t: 2, progress: 0 } }
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false, leader_address: v1, leader_cluster_address: "https://10.0.0.1:8201" } }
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
      "true": {}
      "*/node-id *": { stdout: "" }
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      resolve.sh *: { stdout: address host short ip own }
      blocked.sh *: { stdout: "false" }
  vault-1:
    http:
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1, leader_cluster_address: "https://10.0.0.1:8201" } }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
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

cases:
  - name: the active server writes
    expect: { outcome: ok, changed: [ read-back ], unchanged: [ vault-2, vault-3 ] }

  - name: its storage refuses
    world: { vault-1: { http: { "https://127.0.0.1:8200/v1/sys/internal/ui/mounts": { status: 500 } } } }
    expect: { outcome: refused, step: write }

  - name: no server is active
    world: { vault-1: { unreachable: true } }
    expect: { outcome: refused, step: leads }

  - name: no server can be reached
    world: { all: { unreachable: true } }
    expect: { outcome: refused, message: makes this host unreachable }
