test: vault/snapshot-restore
inventory:
  "vault-[1:2]": { groups: [vault_servers], address: "10.0.0.{{n}}" }
params: { snapshot: /backups/vault.snap, snapshot_host: vault-1 }
answers: { holders: "yes", agree: "yes", recover/by-hand/keys/key: a-key, join/holders: "yes", join/agree: "yes", join/by-hand/keys/key: a-key }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x, /backups/vault.snap: snapshot }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status: { json: { type: shamir, initialized: false, sealed: true } }
      https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} }
      https://127.0.0.1:8200/v1/sys/unseal: { json: { progress: 0 } }
      https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { json: { wrap_info: { token: hvs.wrapping } } }
      https://127.0.0.1:8200/v1/sys/wrapping/unwrap: { json: {} }
    facts: { raft_log *: { index: 0 } }
    commands:
      "*/node-id *": { stdout: "" }
      reach.sh 2 *: &closed { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      reach.sh 3 *: *closed
      reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200" ] }' }
      resolve.sh *: { stdout: address host short ip own }
      blocked.sh *: { stdout: "false" }
      sync -f /data: {}
      agents.sh: { stdout: "[]" }
      backup.sh *: { stdout: '{ "error": null, "is_copy": false, "seal": "shamir", "is_ours": true, "meta": { "Index": 20, "Size": 900, "Configuration": { "Servers": [{ "ID": "v1", "Address": "a:1"}]}}, "index": 50, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' }
      "*snapshot restore *": { stdout: empty-cluster }
      cd /data*: {}
      tar -xzOf - meta.json *: { stdout: '{ "Index": 50 }' }
  vault-1:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
    after:
      restore:
        http:
          https://127.0.0.1:8200/v1/sys/seal-status:
            json: { type: shamir, initialized: true, sealed: true, t: 3, progress: 0 }
        facts:
          raft_log *: { term: 2, index: 51, applied: 51, since: 1, servers: [ &v1 { id: v1, address: "10.0.0.1:8201", voter: true } ] }
      recover/by-hand/keys/submit:
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: &open
            json: { type: shamir, initialized: true, sealed: false, t: 3, progress: 0, cluster_id: old-cluster }
          https://127.0.0.1:8200/v1/sys/leader: &active { json: { is_self: true, leader_address: v1 } }
  vault-2:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
    after:
      join/start:
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: *open
          https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false, leader_address: v1 } }
        facts:
          raft_log *: &log
            { term: 2, index: 60, since: 55, servers: [ *v1, { id: v2, address: "10.0.0.2:8201", voter: true } ] }

cases:
  - name: one server gets the snapshot, and the other joins
    expect: { outcome: ok, changed: [ restore, join/start ], duties: [], outputs: { servers: [ vault-1, vault-2 ], index: 50 } }

  - name: the note of the old history goes, also from a server that is fenced
    world: { vault_servers: { files: { /data.last-entry.json: '{ "term": 7, "index": 90 }' } } }
    params: { lost: vault-2 }
    expect: { outcome: ok, files: { vault-1: &no-note { /data.last-entry.json: null }, vault-2: *no-note } }

  - name: another snapshot has taken the place of the file
    world: { vault-1: { commands: { tar -xzOf - meta.json *: { stdout: '{ "Index": 7 }' } } } }
    expect: { outcome: failed, step: same-backup, message: has changed since it was read }

  - name: Vault lacks the index of the snapshot
    world: { vault-1: { after: { restore: { facts: { raft_log *: { term: 2, index: 9, applied: 9, since: 1, servers: [ *v1 ] } } } } } }
    expect: { outcome: failed, step: has-backup, message: has index 50 }

  - name: damaged data stays beside the new
    world: { vault-2: { facts: { raft_log *: { damage: vault.db is not a database } } } }
    params: { lost: vault-2 }
    expect:
      outcome: ok
      changed: [ disable ]
      files: { vault-2: { "/data/vault.db.old-{{run.id}}": x, "/data/raft.old-{{run.id}}/raft.db": x } }

  - name: a snapshot of Consul is refused
    world: { vault-1: { commands: { backup.sh *: { stdout: '{ "error": "is not of Vault", "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: refused, step: is-whole, message: is not of Vault }

  - name: a snapshot with another seal is refused
    world: { vault-1: { commands: { backup.sh *: { stdout: '{ "error": null, "is_copy": false, "seal": "transit", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: refused, step: safe, message: has the seal transit }

  - name: a server is active, and must not be replaced
    params: { discard_data: true, beside_leader: false }
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/leader: *active } } }
    expect: { outcome: refused, step: nobody-leads }

  - name: a server becomes active while the person confirms
    world: { vault-2: { after: { agree: { http: { https://127.0.0.1:8200/v1/sys/leader: *active } } } } }
    expect: { outcome: refused, unchanged: [ vault-1, vault-2 ] }

  - name: a server has its data
    world: { vault-2: { facts: { raft_log *: *log }, http: { https://127.0.0.1:8200/v1/sys/seal-status: *open } } }
    expect: { outcome: refused, step: cluster-safe, message: vault-2 may have newer data }

  - name: a log that cannot be read is not empty
    world: { vault-2: { facts: { raft_log *: { error: input/output error } } } }
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true }

  - name: a volume is not mounted
    params: { discard_data: true }
    world: { vault-2: { facts: { raft_log *: { unmounted: /data } } } }
    expect: { outcome: refused, step: cluster-safe, message: is not mounted }

  - name: a silent server must be given up by name
    world: { vault-2: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: "-p lost=vault-2" }

  - name: a silent server that is lost is fenced later
    params: { lost: vault-2 }
    world: { vault-2: { unreachable: true } }
    expect: { outcome: ok, duties: [ vault-2/fence ], skipped: [ join ] }

  - name: a lost server is only sealed, and SSH does not reach it
    params: { lost: vault-2 }
    world:
      vault-1: { commands: { reach.sh 3 *: { stdout: '{ "open": [ "10.0.0.2:8200" ] }' } } }
      vault-2: { unreachable: true }
    expect: { outcome: refused, step: cluster-safe, message: repair SSH }

  - name: the snapshot is corrupt
    world: { vault-1: { commands: { backup.sh *: { stdout: '{ "error": "is corrupt", "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: refused, step: is-whole, message: vault.snap is corrupt }

  - name: a disk has no room for it
    world: { vault-2: { facts: { volume *: { free_bytes: 1000 } } } }
    expect: { outcome: refused, step: safe, message: free some space }

  - name: the loss is not confirmed
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree, unchanged: [ vault-1, vault-2 ] }

  - name: Vault rejects the snapshot, and the old data comes back
    world: { vault-1: { commands: { "*snapshot restore *": { exit: 2, stderr: failed to read snapshot } } } }
    expect: { outcome: failed, step: restore, message: failed to read, undone: [ start, aside ], files: { vault-2: { /data/vault.db: x } } }

  - name: the Vault that is unsealed is still the empty one
    world: { vault-1: { commands: { "*snapshot restore *": { stdout: old-cluster } } } }
    expect: { outcome: failed, step: taken-in, undone: [ start, aside ] }

  - name: the empty Vault of a restore that has not ended is replaced
    params: { discard_data: true, lost: vault-2 }
    world:
      vault-2: { files: { /data/restoring.snap: x }, http: { https://127.0.0.1:8200/v1/sys/leader: *active } }
    expect: { outcome: ok, files: { vault-2: { "/data/restoring.snap.old-{{run.id}}": x } } }

  - name: a nightly check has no snapshot to copy
    mode: check
    params: { snapshot: /dev/null, snapshot_host: "", discard_data: true, beside_leader: false }
    world: { controller: { commands: { backup.sh *: { stdout: '{ "error": "is missing", "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: ok, skipped: [ from-here ] }
