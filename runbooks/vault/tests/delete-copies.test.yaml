test: vault/delete-copies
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
      given.sh *: { stdout: hvs.seal-token }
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

params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

cases:
  - name: the copy of that run is deleted
    world:
      vault-1: &kept
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx\nbare" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: ok, changed: [ delete ], unchanged: [ vault-2 ] }

  - name: a server stays a member without the trace of its fence
    world:
      vault-2:
        files: { /data/raft.fenced-01mbd1ayd3a1sv1tmjs5xte9mx/raft.db: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /data/raft.fenced-01mbd1ayd3a1sv1tmjs5xte9mx\nbare" }
          find *: { files: { /data/raft.fenced-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: ok, files: { vault-2: { /data/refloat-joined: "{{run.id}}\n" } } }

  - name: a copy that cannot be compared needs its own answer
    answers: { agree-to-lose: delete }
    world:
      vault-1: &unknown
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: refused, step: agree-to-lose, unchanged: [ vault-1 ] }

  - name: that answer deletes it
    answers: { agree-to-lose: discard }
    world: { vault-1: *unknown }
    expect: { outcome: ok, changed: [ delete ] }

  - name: a cluster in trouble keeps its copies
    world: { vault-1: *kept, vault-2: { unreachable: true } }
    expect: { outcome: refused, step: may-delete, message: not healthy }

  - name: only a kept copy is deleted
    params: { delete: [ "vault-1:/etc" ] }
    world: { vault-1: *kept }
    expect: { outcome: refused, step: may-delete, message: no kept copy }
