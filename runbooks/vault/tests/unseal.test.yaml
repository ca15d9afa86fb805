test: vault/unseal
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
answers: { key: one-key }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status:
        json: { type: shamir, initialized: true, sealed: true, t: 3, progress: 0 }
      https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} }
      https://127.0.0.1:8200/v1/sys/health: { status: 429 }
      https://127.0.0.1:8200/v1/sys/unseal: { json: { progress: 0 } }
      https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { json: { wrap_info: { token: hvs.wrapping } } }
      https://127.0.0.1:8200/v1/sys/wrapping/unwrap: { json: {} }
    facts:
      raft_log *:
        term: 3
        index: 50
        since: 40
        servers: &three
          - { id: v1, address: "10.0.0.1:8201", voter: true }
          - { id: v2, address: "10.0.0.2:8201", voter: true }
          - { id: v3, address: "10.0.0.3:8201", voter: true }
    commands:
      "*tar -C*": { stdout: "/data.before-{{run.id}}.tar.gz", files: { "/data.before-{{run.id}}.tar.gz": packed } }
      du -sk *: { stdout: "120" }
      "*/node-id *": { stdout: "" }
      reach.sh 2 *: &closed { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      reach.sh 3 *: *closed
      reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200", "127.0.0.1:8100" ] }' }
      resolve.sh *: { stdout: address host short ip own }
      blocked.sh *: { stdout: "false" }
      sync -f /data: {}
    after:
      submit:
        http: &open
          https://127.0.0.1:8200/v1/sys/seal-status: &unsealed
            json: { type: shamir, initialized: true, sealed: false, t: 3, progress: 0 }
          https://127.0.0.1:8200/v1/sys/leader:
            json: { is_self: false, leader_address: v1, raft_committed_index: 50 }
  vault-1:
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
  - name: each key is typed once for all servers
    answers: { key: [ first-key ] }
    expect: { outcome: ok, outputs: { unsealed: [ vault-1, vault-2, vault-3 ] } }

  - name: a key that Vault refuses is asked again
    answers: { key: [ wrong-key, first-key ] }
    world:
      vault_servers:
        http: { https://127.0.0.1:8200/v1/sys/unseal: { status: 400, json: { errors: [ invalid key ] } } }
        after:
          key: [ {}, { http: { https://127.0.0.1:8200/v1/sys/unseal: { json: { progress: 0 } } } } ]
          submit: [ {}, { http: *open } ]
    expect: { outcome: ok }

  - name: the keys never fit
    world:
      vault_servers:
        http: { https://127.0.0.1:8200/v1/sys/unseal: { status: 400, json: { errors: [ invalid key ] } } }
        after: { submit: [ {} ] }
    expect: { outcome: failed, step: keys }

  - name: the keys fit, and the data of one server is corrupt
    world:
      vault-3:
        http:
          https://127.0.0.1:8200/v1/sys/unseal:
            { status: 400, json: { errors: [ "decryption failed: cipher: message authentication failed" ] } }
    expect:
      outcome: failed
      step: readable
      files: { vault-3: { /data/raft/unseal-failed: "50 decryption failed: cipher: message authentication failed" } }

  - name: nothing is sealed
    world: { vault_servers: { http: { https://127.0.0.1:8200/v1/sys/seal-status: *unsealed } } }
    expect: { outcome: refused, step: sealed }

  - name: a lost majority has returned
    world:
      vault-1: &recovered
        facts:
          raft_log *:
            term: 4
            index: 45
            since: 1
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
    params: { only: "vault-[2:3]" }
    expect: { outcome: refused, step: cluster-safe, message: has gone on without }

  - name: the survivor is unsealed, and the lost majority is not
    world:
      vault-1: *recovered
      "vault-[2:3]": { commands: { "*refloat-copy.json*": { files: &backup { "/data.before-{{run.id}}/raft": backup } } } }
    answers: { accept-loss: "yes" }
    expect:
      outcome: ok
      outputs: { unsealed: [ vault-1 ], still_sealed: [ vault-2, vault-3 ] }
      files: { vault-2: *backup, vault-3: *backup }

  - name: a silent server may have the last writes, and the person says no
    world: { vault-1: { unreachable: true } }
    answers: { no-recovery: "yes", accept-silent: "no" }
    expect: { outcome: refused, step: accept-silent, changed: [] }

  - name: the lost majority is active already
    world:
      vault-1: *recovered
      vault-2:
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: *unsealed
          https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true } }
    expect: { outcome: refused, step: cluster-safe, message: active with old data }

  - name: the server that cannot be reached may have been recovered alone
    world: { vault-1: { unreachable: true } }
    answers: { no-recovery: "no" }
    expect: { outcome: refused, step: no-recovery }

  - name: too few for an election
    world: { "vault-[2:3]": { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: too few }

  - name: a peers.json would force a quorum
    world:
      vault-1: { facts: { raft_log *: { term: 3, index: 50, since: 40, servers: *three, pending: true } } }
    params: { only: vault_servers }
    expect: { outcome: refused, step: cluster-safe, message: does not help vault-1 }

  - name: no write is accepted
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 500 } } } }
    expect: { outcome: failed, step: write }

  - name: a kubelet is in charge
    world: { vault-1: { facts: { settings *: { launch: { running: true, container: kubernetes } } } } }
    expect: { outcome: refused, step: cluster-safe, message: a kubelet is in charge }

  - name: the storage is Consul
    world:
      "vault-[1:3]":
        facts: { settings *: { launch: { running: true }, values: { storages: [ label: consul ] } }, raft_log *: {} }
    expect: { outcome: ok, outputs: { unsealed: [ vault-1, vault-2, vault-3 ] } }

  - name: the storage has a lock
    world:
      "vault-[1:3]":
        facts:
          settings *: { launch: { running: true }, values: { storages: [ { label: dynamodb, ha_enabled: true } ] } }
          raft_log *: {}
    expect: { outcome: ok, outputs: { unsealed: [ vault-1, vault-2, vault-3 ] } }

  - name: several servers would share a storage without a lock
    world:
      "vault-[1:3]":
        facts: { settings *: { launch: { running: true }, values: { storages: [ label: s3 ] } }, raft_log *: {} }
    expect: { outcome: refused, step: cluster-safe, message: only=HOST }

  - name: of two older copies, one waits until the newest has won
    world:
      vault-1:
        facts: &newest { raft_log *: { term: 3, index: 90, since: 40, servers: *three } }
        after:
          unsealed: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1 } } } }
    expect: { outcome: ok, changed: [ last-key ], outputs: { unsealed: [ vault-1, vault-2, vault-3 ] } }

  - name: it stays sealed if the newest does not win
    world: { vault-1: { facts: *newest } }
    expect: { outcome: failed, step: elected, message: stay sealed }

  - name: a listener hides the address of the active server
    world:
      vault-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v1, data_dir: /data, listeners: [ redact_addresses: true ] }
        after: { unsealed: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { leader_address: "" } } } } }
    expect: { outcome: ok }

  - name: a server that an abandoned fence has disabled starts at boot again
    world: { vault-1: { services: { vault: disabled } } }
    expect: { outcome: ok, changed: [ enable ] }
