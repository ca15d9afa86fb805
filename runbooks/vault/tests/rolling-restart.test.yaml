test: vault/rolling-restart
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
answers: { holders: "yes", key: [ one-key, another-key ] }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status: { json: { type: shamir, initialized: true, sealed: false, t: 2, progress: 0 } }
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false, leader_address: v1, leader_cluster_address: "https://10.0.0.1:8201" } }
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
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      resolve.sh *: { stdout: address host short ip own }
      blocked.sh *: { stdout: "false" }
      sync -f /data: {}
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
  - name: all three restart, with keys that are typed once
    expect: { outcome: ok, changed: [ stop, start, submit ] }

  - name: the others wait for a unit that stays unready
    world: { vault-2: { after: { start: { services: { vault: stopped } } } } }
    expect: { outcome: failed, step: is-ready, unchanged: [ vault-1, vault-3 ] }

  - name: wrong keys cost one standby
    world:
      vault-2:
        after:
          start: { http: { "https://127.0.0.1:8200/v1/sys/seal-status": { json: { type: shamir, initialized: true, sealed: true, t: 2 } } } }
    expect: { outcome: failed, step: unsealed, unchanged: [ vault-1, vault-3 ] }

  - name: the holders are not ready
    answers: { holders: "no" }
    expect: { outcome: refused, step: holders, changed: [] }

  - name: the named server cannot be reached
    params: { only: vault-3 }
    world: { vault-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster, message: makes this host unreachable, changed: [] }

  - name: the quorum needs it
    params: { only: vault-2 }
    world: { vault-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: no majority, changed: [] }
