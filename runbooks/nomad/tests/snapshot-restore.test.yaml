test: nomad/snapshot-restore
inventory: { "nomad-[1:2]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }
params: { snapshot: /b/nomad.snap, snapshot_host: nomad-2 }
answers: { agree: eu }

world:
  nomad_servers:
    files: { /d/keystore/key: kept }
    services: { nomad: stopped }
    commands:
      raft.sh: { stdout: "{}" }
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      agents.sh: { stdout: "[]" }
      du *: { stdout: "64" }
      sync -f *: {}
      left.sh *: {}
      rm -f *: {}
      "*snapshot inspect*": {}
      "*raft.seed*": {}
      "*server join*": {}
      "*.undone-*": {}
      "*chmod 600*": {}
      tar -xzOf - meta.json *: { stdout: '{ "Index": 20 }' }
      "*snapshot restore*": {}
      backup.sh *: { stdout: '{ "error": null, "is_copy": false, "seal": "", "is_ours": true, "meta": { "ID": "2-20-1700000000000", "Index": 20 }, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' }
      snapshot.sh *: &holds
        stdout: '{ "cluster": "c-1", "keys": "wrapped", "providers": [ "aead" ], "token": "absent" }'
    facts:
      raft_log *: { index: 0 }
    after:
      lead:
        http:
          http://127.0.0.1:4646/v1/status/leader?stale: &leader { json: "10.0.0.1:4647" }
    http:
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "" }
      http://127.0.0.1:4646/v1/status/leader: *leader
      http://127.0.0.1:4646/v1/status/peers?stale: { json: [] }
      http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648: {}
      http://127.0.0.1:4646/v1/agent/self: { json: { stats: { raft: { last_snapshot_index: "21" } } } }
      http://127.0.0.1:4646/v1/vars?namespace=*&per_page=1: { json: [ { Path: a/b, Namespace: shop } ] }
      http://127.0.0.1:4646/v1/var/a/b?namespace=shop: {}
      http://127.0.0.1:4646/v1/operator/keyring/rotate: {}
      http://127.0.0.1:4646/v1/var/refloat/canary: {}
      http://127.0.0.1:4646/v1/var/refloat/canary?stale: { json: { Items: { run: "{{run.id}}" } } }
      http://127.0.0.1:4646/v1/operator/raft/configuration:
        json:
          Servers:
            - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
            - { ID: id-2, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: false }
  nomad-1:
    files: { /d/node-id: id-1 }
    facts:
      settings *:
        launch: &stopped { running: false, supervisor: systemd, program: nomad }
        values: &one { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", expect: "2" }
  nomad-2:
    files: { /d/node-id: id-2, /b/nomad.snap: saved }
    facts:
      settings *: { launch: *stopped, values: &two { <<: *one, gossip: "10.0.0.2" } }

cases:
  - name: the note of the old history goes
    world: { nomad-2: { files: { /d.last-entry.json: '{ "term": 7, "index": 90 }' } } }
    expect: { outcome: ok, files: { nomad-2: { /d.last-entry.json: null } } }

  - name: another snapshot has taken the place of the file
    world: { nomad-1: { commands: { tar -xzOf - meta.json *: { stdout: '{ "Index": 7 }' } } } }
    expect: { outcome: failed, step: same-backup, message: has changed since it was read }

  - name: all servers are empty
    expect:
      outcome: ok
      changed: [ from-there, scout, restore, lead, joined, unsend, canary ]
      skipped: [ new-key ]
      outputs: { index: 20 }
      files: { nomad-1: { /d/keystore/key: kept } }

  - name: a server has data
    world: &has-data
      nomad-1:
        files: { /d/raft/raft.db: old }
        facts: { raft_log *: { term: 2, index: 30, servers: [ { voter: true, id: id-1, address: "10.0.0.1:4647" } ] } }
    expect: { outcome: refused, step: cluster-safe, message: nomad/quorum-loss, changed: [] }

  - name: its data is given up, and stays on the host
    params: { discard_data: true }
    world: *has-data
    expect:
      outcome: ok
      files: { nomad-1: { /d/raft/raft.db: null, "/d/raft.replaced-{{run.id}}/raft.db": old } }

  - name: damaged data may be newer
    world: { nomad-1: { facts: { raft_log *: { damage: raft.db is not a database } } } }
    expect: { outcome: refused, step: cluster-safe, message: discard_data, changed: [] }

  - name: a log that cannot be read may be newer
    world: { nomad-1: { facts: { raft_log *: { error: an unknown format } } } }
    expect: { outcome: refused, step: cluster-safe, message: discard_data, changed: [] }

  - name: a volume is not mounted
    params: { discard_data: true }
    world: { nomad-1: { facts: { raft_log *: { unmounted: /d } } } }
    expect: { outcome: refused, step: cluster-safe, message: is not mounted, changed: [] }

  - name: a server is silent
    params: { discard_data: true }
    world: { nomad-1: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: "nomad-1: it cannot be reached", changed: [] }

  - name: the cluster of the snapshot has a leader, and must not be replaced
    params: { discard_data: true, beside_leader: false }
    world:
      nomad-1: &leads
        facts: { settings *: { launch: { <<: *stopped, running: true }, values: *one } }
        commands: &led
          grep -rqaF *: { exit: 0 }
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 8, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" } ] }
        http: { "http://127.0.0.1:4646/v1/status/leader?stale": *leader }
    expect: { outcome: refused, step: nobody-leads, changed: [] }

  - name: the leader gets the snapshot
    answers: { agree: replace }
    world: { nomad-1: *leads }
    expect: { outcome: ok, changed: [ save, replace ], unchanged: [ nomad-2 ] }

  - name: a new cluster does not know the token
    world: &anew
      nomad-1:
        <<: *leads
        commands: { <<: *led, grep -rqaF *: { exit: 1 } }
        http:
          http://127.0.0.1:4646/v1/status/leader?stale: *leader
          http://127.0.0.1:4646/v1/operator/raft/configuration: { status: 403 }
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true, changed: [] }

  - name: the new cluster is given up
    params: { discard_data: true }
    world: *anew
    expect: { outcome: failed, step: token, changed: [ restore ] }

  - name: a leader is elected during the confirmation
    world: { nomad-1: { after: { agree: { http: { "http://127.0.0.1:4646/v1/status/leader?stale": *leader } } } } }
    expect: { outcome: failed, step: stop, undone: [ from-there ] }

  - name: the snapshot is corrupt
    world: { nomad-2: { commands: { backup.sh *: { stdout: '{ "error": "is corrupt", "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: refused, step: cluster-safe, message: corrupt, changed: [] }

  - name: this Nomad cannot read it
    world: { nomad-1: { commands: { "*snapshot inspect*": { exit: 1 } } } }
    expect: { outcome: failed, step: readable, undone: [ from-there ] }

  - name: the snapshot has no keys
    world: &no-keys
      nomad-2: { commands: &old { snapshot.sh *: { stdout: '{ "keys": "absent" }' } } }
    expect: { outcome: refused, step: cluster-safe, message: server/keystore, changed: [] }

  - name: a server has them in its keystore
    world: { nomad-2: { commands: { <<: *old, left.sh *: { stdout: /d/keystore/k.aead.nks.json } } } }
    expect: { outcome: ok, skipped: [ new-key ] }

  - name: the keys are given up
    params: { without_keys: true }
    world: *no-keys
    expect: { outcome: ok, changed: [ new-key ], skipped: [ decrypts ] }

  - name: the snapshot is redacted
    world: { nomad-2: { commands: { snapshot.sh *: { stdout: '{ "keys": "redacted" }' } } } }
    expect: { outcome: refused, step: cluster-safe, message: without_keys, changed: [] }

  - name: the token is not in the snapshot
    params: { token: made-since-then }
    world: { nomad-1: { facts: &acls { settings *: { launch: *stopped, values: { <<: *one, acls: true } } } } }
    expect: { outcome: refused, step: cluster-safe, message: management token, changed: [] }

  - name: without a token it restores, and then asks for one
    world:
      nomad-1: { facts: *acls, http: { "http://127.0.0.1:4646/v1/operator/raft/configuration": { status: 403 } } }
    expect: { outcome: failed, step: token, changed: [ restore, unsend ], undone: [] }

  - name: the servers wait for a third
    world:
      nomad-1: { facts: { settings *: { launch: *stopped, values: { <<: *one, expect: "3" } } } }
      nomad-2: { facts: { settings *: { launch: *stopped, values: { <<: *two, expect: "3" } } } }
    expect: { outcome: refused, step: cluster-safe, message: bootstrap_expect, changed: [] }

  - name: each would form a cluster of its own
    world:
      nomad-1: { facts: { settings *: { launch: *stopped, values: { <<: *one, expect: "1" } } } }
      nomad-2: { facts: { settings *: { launch: *stopped, values: { <<: *two, expect: "1" } } } }
    expect: { outcome: refused, step: cluster-safe, message: bootstrap_expect, changed: [] }

  - name: they join a server that the inventory lacks
    world:
      nomad_servers:
        http: { "http://127.0.0.1:4646/v1/status/peers?stale": { json: [ "10.0.0.2:4647", "10.0.0.9:4647" ] } }
    expect: { outcome: failed, step: alone, undone: [ scout ] }

  - name: the join list has a server that the inventory lacks
    world:
      nomad-1:
        facts: { settings *: { launch: *stopped, values: { <<: *one, joins: [ 10.0.0.2, "10.0.0.9:4648" ] } } }
        commands: { "reach.sh *10.0.0.9:4647": { stdout: '{ "not_down": [ "10.0.0.9:4647" ] }' } }
    expect: { outcome: refused, step: cluster-safe, message: "10.0.0.9:4647: a join list names it", changed: [] }

  - name: a client in the group is left alone
    inventory: { nomad-3: { groups: [nomad_servers], address: 10.0.0.3 } }
    world:
      nomad-3: { facts: { settings *: { launch: *stopped, values: { client: true, data_dir: /c } } } }
    expect: { outcome: ok, unchanged: [ nomad-3 ] }

  - name: a server does not get the snapshot
    world:
      nomad-2:
        http: { "http://127.0.0.1:4646/v1/agent/self": { json: { stats: { raft: { last_snapshot_index: "0" } } } } }
    expect: { outcome: failed, step: restored }

  - name: an old variable cannot be decrypted
    world: { nomad-1: { http: { "http://127.0.0.1:4646/v1/var/a/b?namespace=shop": { status: 500 } } } }
    expect: { outcome: failed, step: decrypts }

  - name: a nightly check has no snapshot to copy
    mode: check
    params: { snapshot: /dev/null, snapshot_host: "", discard_data: true }
    world: { controller: { commands: { snapshot.sh *: *holds, backup.sh *: { stdout: '{ "error": "is missing", "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: ok, skipped: [ from-here, readable ] }
