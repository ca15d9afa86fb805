test: vault/new-address
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
params: { servers: vault-1 }
answers: { holders: "yes", agree: "yes", key: one-key }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status:
        json: { type: shamir, initialized: true, sealed: false, t: 3, progress: 0 }
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1, raft_committed_index: 50 } }
      https://127.0.0.1:8200/v1/sys/health: { status: 429 }
      https://127.0.0.1:8200/v1/sys/unseal: { json: { progress: 0 } }
      https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { json: { wrap_info: { token: hvs.wrapping } } }
      https://127.0.0.1:8200/v1/sys/wrapping/unwrap: { json: {} }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.1.1:8201", data_dir: /data }
      raft_log *:
        term: 3
        index: 50
        since: 1
        servers:
          - { id: v1, address: "10.0.0.1:8201", voter: true }
    commands:
      "*tar -C*": { stdout: "/data.before-{{run.id}}.tar.gz", files: { "/data.before-{{run.id}}.tar.gz": packed } }
      "*/node-id *": { stdout: "" }
      reach.sh 2 *: &closed { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      reach.sh 3 *: *closed
      reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200", "127.0.0.1:8100" ] }' }
      resolve.sh *: { stdout: address host short ip own }
      blocked.sh *: { stdout: "false" }
      sync -f /data: {}
      "*refloat-copy.json*": { files: { "/data.before-{{run.id}}/raft": backup } }
      "du -sk *": { stdout: "120" }
    after:
      submit:
        facts: { raft_log *: { term: 4, index: 52, servers: [ { id: v1, address: "10.0.1.1:8201", voter: true } ] } }

cases:
  - name: the only voter gets its new address
    expect:
      outcome: ok
      files:
        vault-1: { /data/raft/peers.json: { json: [ { id: v1, address: "10.0.1.1:8201", non_voter: false } ] } }

  - name: it is one of several, which would be left out
    world:
      vault-1:
        facts:
          raft_log *:
            term: 3
            index: 50
            since: 40
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
              - { id: v2, address: "10.0.0.2:8201", voter: true }
              - { id: v3, address: "10.0.0.3:8201", voter: true }
    expect: { outcome: refused, step: has-moved }

  - name: the old address is another name of the same place
    world:
      vault-1: { commands: { resolve.sh *: { stdout: "address host short ip own\n10.0.0.1:8201 a a 10.0.0.1 yes" } } }
    expect: { outcome: refused, step: has-moved }

  - name: the key holders are not there
    answers: { holders: "no" }
    expect: { outcome: refused, step: holders, unchanged: [ vault-1 ] }
