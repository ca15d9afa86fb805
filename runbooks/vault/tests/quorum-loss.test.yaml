test: vault/quorum-loss
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
params: { lost: "vault-[2:3]" }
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
      stuck.sh *: { stdout: "false" }
      given.sh *: { stdout: hvs.seal-token }
      agents.sh: { stdout: "[]" }
      sync -f /data: {}
      "du -sk *": { stdout: "120" }
  vault-1:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
    commands:
      "umask 077*tar -C*": { files: { "/data.before-{{run.id}}.tar.gz": backup } }
    after:
      unsealed:
        files: { /data/raft/peers.json: null }
        facts:
          raft_log *:
            term: 4
            index: 52
            since: 1
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
  vault-2:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
    unreachable: true
  vault-3:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v3, cluster_addr: "https://10.0.0.3:8201", data_dir: /data }
    unreachable: true

cases:
  - name: the survivor recovers, and the others are fenced later
    expect: { outcome: ok, duties: [ vault-2/fence, vault-3/fence ], outputs: { failure_tolerance: 0 } }

  - name: the removal of peers.json is synced
    expect: { outcome: ok, commands: { vault-1: [ sync -f /data ] } }

  - name: a lost server that answers is fenced with both of its databases
    world: { vault-2: { unreachable: false } }
    expect:
      outcome: ok
      files: { vault-2: { "/data/vault.db.fenced-{{run.id}}": x, "/data/raft.fenced-{{run.id}}/raft.db": x } }

  - name: the key holders are not there
    answers: { holders: "no" }
    expect: { outcome: refused, step: holders, unchanged: [ vault-1 ] }

  - name: the keys never fit, and peers.json is taken back
    world:
      vault-1:
        http: { https://127.0.0.1:8200/v1/sys/unseal: { status: 400, json: { errors: [ invalid key ] } } }
    expect: { outcome: failed, step: keys, undone: [ peers, stop ] }

  - name: Vault is unsealed, but has the old voters
    world:
      vault-1:
        after:
          unsealed:
            facts:
              raft_log *:
                term: 4
                index: 52
                since: 40
                servers:
                  - { id: v1, address: "10.0.0.1:8201", voter: true }
                  - { id: v2, address: "10.0.0.2:8201", voter: true }
                  - { id: v3, address: "10.0.0.3:8201", voter: true }
    expect: { outcome: unknown, step: taken-in, undone: [] }

  - name: with auto-unseal no key is asked
    answers: { holders: null, key: null, keep-away: "yes" }
    world:
      vault-1:
        facts:
          settings *: &transit
            launch: { running: true, supervisor: systemd }
            values:
              node_id: v1
              cluster_addr: "https://10.0.0.1:8201"
              data_dir: /data
              seals: [ { label: transit } ]
              address: "http://127.0.0.1:8100"
              mount: transit/
              token: hvs.seal-token
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: &auto { json: { type: transit, initialized: true, sealed: false } }
          http://127.0.0.1:8100/v1/sys/internal/ui/mounts/transit: { json: {} }
    expect: { outcome: ok, skipped: [ by-hand ] }

  - name: the seal's token has expired
    world:
      vault-1:
        facts: { settings *: *transit }
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: *auto
          "http://127.0.0.1:8100/v1/sys/internal/ui/mounts/transit": { status: 403 }
    expect: { outcome: refused, step: can-start, message: refuses the seal's token }

  - name: the seal's service does not answer
    world:
      vault-1:
        facts: { settings *: *transit }
        commands: { reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200" ] }' } }
        http: { https://127.0.0.1:8200/v1/sys/seal-status: *auto }
    expect: { outcome: refused, step: can-start, message: does not answer }

  - name: a server is active
    world: { vault-1: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true } } } } }
    expect: { outcome: refused, step: lost-quorum }

  - name: the survivors only need to be unsealed
    params: { lost: vault-3 }
    world: { vault-2: { unreachable: false } }
    expect: { outcome: refused, step: minority, message: vault/unseal }

  - name: a lost server has newer data
    world:
      vault-2:
        unreachable: false
        facts:
          raft_log *:
            term: 3
            index: 51
            since: 40
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
              - { id: v2, address: "10.0.0.2:8201", voter: true }
              - { id: v3, address: "10.0.0.3:8201", voter: true }
    expect: { outcome: refused, step: keeps-newest, message: vault/unseal -p only=vault-2 }

  - name: the volume of a lost server is not mounted
    params: { discard_data: true }
    world:
      vault-2:
        unreachable: false
        facts: { raft_log *: { unmounted: /data } }
    expect: { outcome: refused, step: safe, message: is not mounted }

  - name: a lost server is only sealed, and SSH does not reach it
    world: { vault-1: { commands: { reach.sh 3 *: { stdout: '{ "open": [ "10.0.0.2:8200" ] }' } } } }
    expect: { outcome: refused, step: safe, message: repair SSH }

  - name: the survivor's data cannot be read
    world: { vault-1: { facts: { raft_log *: { error: permission denied } } } }
    expect: { outcome: refused, step: safe, message: no Raft data }

  - name: Vault was started by hand
    world:
      vault-1:
        facts: { settings *: { launch: { running: true }, values: { node_id: v1, data_dir: /data } } }
    expect: { outcome: refused, step: can-start, message: no service runs Vault }

  - name: the log of a lost server cannot be read
    world: { vault-2: { unreachable: false, facts: { raft_log *: { error: input/output error } } } }
    expect: { outcome: refused, step: keeps-newest, message: may have newer data }

  - name: the survivor would not start again
    world: { vault-1: { facts: { volume *: { writable: false } } } }
    expect: { outcome: refused, step: can-start, message: is read-only }

  - name: a seal whose token is not found is confirmed by a person
    answers: { holders: null, key: null, other-seal: "no" }
    world:
      vault-1:
        facts: { settings *: *transit }
        commands: { given.sh *: { stdout: "" } }
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: *auto
          "http://127.0.0.1:8100/v1/sys/internal/ui/mounts/transit": { status: 403 }
    expect: { outcome: refused, step: other-seal }

  - name: the survivor runs, and a file of its settings is broken
    world:
      vault-1:
        facts:
          settings *:
            error: "a.hcl, line 3: no value"
            launch: { running: true, supervisor: systemd }
            values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
    expect: { outcome: refused, step: can-start, message: "a.hcl, line 3", unchanged: [ vault-1 ] }

  - name: each survivor's last entry is noted
    expect: { outcome: ok, changed: [ last-entry ] }

  - name: a survivor has lost writes since an earlier recovery
    world:
      vault-1: { files: { /data.last-entry.json: '{ "term": 9, "index": 9000 }' } }
    expect: { outcome: refused, step: keeps-newest, message: refloat diagnose, changed: [] }

  - name: the note of an earlier recovery has no entry
    world: { vault-1: { files: { /data.last-entry.json: "{}" } } }
    expect: { outcome: refused, step: keeps-newest, message: refloat diagnose, changed: [] }
