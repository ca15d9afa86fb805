test: consul/snapshot-restore
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

params: { snapshot: /var/tmp/consul.snap }
answers: { agree: dc1 }

world:                         # three new machines; the snapshot was copied to the first one
  consul_servers:
    files: { /var/log/consul/current: "", /var/lib/consul/raft/raft.db: x, /var/lib/consul/node-id: "" }
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/status/peers": { json: [] }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1, Version: 1.8.7, NodeID: new } } }
      "http://127.0.0.1:8500/v1/catalog/node/consul-1?consistent": &listed { json: { Node: { ID: new } } }
      "http://127.0.0.1:8500/v1/catalog/node/consul-2?consistent": *listed
      "http://127.0.0.1:8500/v1/catalog/node/consul-3?consistent": *listed
      "http://127.0.0.1:8500/v1/operator/raft/configuration":
        json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "10.66.0.13:8300", Voter: true } ] }
    facts: { settings consul agent: { values: { server: true, data_dir: /var/lib/consul } } }
    commands:
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
      "[ ! -e /var/lib/consul ] || mv *": { files: { /var/lib/consul: null } }
      "[ ! -e /var/lib/consul/node-id ] || sync *": {}
      consul version: { stdout: "Consul v1.8.7\n" }
      "consul join *": {}
      agents.sh: { stdout: "[]" }
      sync /var/lib/consul: {}
      "cd /var/lib/consul*": { files: { /var/lib/consul/raft: null } }
    after:
      scout: { files: { /var/lib/consul/raft/peers.info: x } }
      lead: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } }
      new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } }
  consul-1:
    files: { /var/tmp/consul.snap: all of it }
    commands:
      backup.sh *: { stdout: '{ "error": null, "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' }
      contents.sh *: { stdout: '{ "datacenter": "dc1", "keys": 3, "has_key": true, "has_token": true }' }
      "*chmod 600*": {}
      tar -xzOf - meta.json *: { stdout: '{ "Index": 20 }' }
      "keys=$(consul kv get *": { stdout: "3" }
      "*consul snapshot restore *": {}
      du *: { stdout: "64" }
      rm *: {}
      "*raft.seed*": {}

cases:
  - name: new servers get what the snapshot has
    world: &new
      consul_servers:
        files: { /var/lib/consul/raft/raft.db: null, /var/lib/consul/node-id: null }
        services: { consul: stopped }
        http: { "http://127.0.0.1:8500/v1/status/leader": &nobody { json: "" } }
    expect: { outcome: ok, changed: [ folder, restore ] }

  - name: data that is of no use is put aside
    params: { data_is_useless: true }
    world: &useless { consul_servers: { files: { /var/lib/consul/serf/local.keyring: key }, http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } } }
    expect:
      outcome: ok
      files: { consul-3: { /var/lib/consul/raft/raft.db: null, "/var/lib/consul/raft.useless-{{run.id}}/raft.db": x, /var/lib/consul/serf/local.keyring: key } }

  - name: another snapshot has taken the place of the file
    world: { <<: *new, consul-1: { commands: { tar -xzOf - meta.json *: { stdout: '{ "Index": 7 }' } } } }
    expect: { outcome: failed, step: same-backup, message: has changed since it was read }

  - name: the cluster lacks the index of the backup
    world: { <<: *new, consul-1: { after: { lead: { facts: { raft_log *: { term: 2, index: 9, applied: 0 } } } } } }
    expect: { outcome: failed, step: has-backup, message: has index 20 }

  - name: the cluster has none of its keys
    world: { <<: *new, consul-1: { commands: { "keys=$(consul kv get *": { stdout: "0" } } } }
    expect: { outcome: failed, step: has-keys, message: none of the 3 keys }

  - name: the notes of the old history go
    params: { data_is_useless: true }
    world:
      <<: *useless
      consul-2: &noted
        files: &notes
          /var/lib/consul.last-entry.json: '{ "term": 7, "index": 90 }'
          /var/lib/consul.given-up.json: '{ "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "kept": "id-2", "entry": { "term": 7, "index": 90 }, "checksums": [], "lost": [ "id-3" ] }'
      consul-3: { files: { /var/lib/consul/node-id: id-3 } }
    expect:
      outcome: ok
      files:
        consul-2: { /var/lib/consul.last-entry.json: null, /var/lib/consul.given-up.json: null }
        consul-3: { /var/lib/consul/refloat-joined: "{{run.id}}\n" }

  - name: an undo puts the notes back
    params: { data_is_useless: true }
    world: { <<: *useless, consul-1: { commands: { "*raft.seed*": { exit: 1 } } }, consul-2: *noted }
    expect: { outcome: failed, step: restore, undone: [ forget-entry, still-given-up ], files: { consul-2: *notes } }

  - name: a server that is still away stays given up
    answers: { agree: replace }
    world: { consul-2: *noted, consul-3: { unreachable: true } }
    expect:
      outcome: ok
      files:
        consul-1:
          /var/lib/consul.given-up.json:
            json: { run: 01mbd1ayd3a1sv1tmjs5xte9mx, kept: id-2, entry: { term: 7, index: 90 }, checksums: [], lost: [ id-3 ], ports: [], restored: true }
        consul-2: { /var/lib/consul.last-entry.json: null }

  - name: nightly check of a datacenter that is well has nothing to recover
    mode: check
    params: { snapshot: /dev/null, data_is_useless: true, beside_leader: false }
    expect: { outcome: ok, absent: [ nobody-leads ] }

  - name: a leader gets the snapshot, and nothing is stopped
    answers: { agree: replace }
    world: { consul-3: { unreachable: true } }
    expect: { outcome: ok, changed: [ save, replace ], skipped: [ stop ] }

  - name: the answer for an outage does not replace a leader's data
    expect: { outcome: refused, step: agree, changed: [] }

  - name: the present data cannot be saved, so it stays
    answers: { agree: replace }
    world: { consul-1: { commands: { "*chmod 600*": { exit: 1 } } } }
    expect: { outcome: failed, step: save, undone: [ from-there ] }

  - name: two leaders take no snapshot
    world: { consul-2: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.12:8300" } } } }
    expect: { outcome: refused, step: cluster-safe, message: different leaders }

  - name: somebody leads, and must not be replaced
    params: { beside_leader: false, data_is_useless: true }
    expect: { outcome: refused, step: nobody-leads, message: there is still a leader }

  - name: a working cluster is not sent to a forced quorum
    params: { beside_leader: false }
    expect: { outcome: refused, step: cluster-safe, message: there is still a leader }

  - name: a server has data, and nobody said that it is of no use
    world: *useless
    expect: { outcome: refused, step: cluster-safe, message: first try consul/quorum-loss }

  - name: the snapshot is corrupt
    params: { data_is_useless: true }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }, consul-1: { commands: { backup.sh *: { stdout: '{ "error": "is corrupt", "is_copy": false, "seal": "", "is_ours": true, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: refused, step: is-whole, message: is corrupt }

  - name: a snapshot of other servers needs its own answer
    answers: { other-cluster: "no" }
    world: { <<: *new, consul-1: { commands: { backup.sh *: { stdout: '{ "error": null, "is_copy": false, "seal": "", "is_ours": false, "meta": {}, "index": 20, "log": "", "state": "", "bytes": 900, "age_seconds": 7200 }' } } } }
    expect: { outcome: refused, step: other-cluster, changed: [] }

  - name: a kept copy with a corrupt log is refused
    world:
      <<: *new
      consul-1:
        commands: { backup.sh *: { stdout: '{ "error": null, "is_copy": true, "seal": "", "is_ours": true, "meta": {}, "index": null, "log": "/kept", "state": "", "bytes": 900, "age_seconds": 7200 }' } }
        facts: { raft_log /kept: { damage: a page is torn } }
    expect: { outcome: refused, step: is-whole, message: a page is torn, changed: [] }

  - name: a server's own data is no kept copy
    params: { snapshot: /var/lib/consul/ }
    world: *new
    expect: { outcome: refused, step: is-whole, message: own data, changed: [] }

  - name: the servers have different versions
    params: { data_is_useless: true }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }, consul-2: { commands: { consul version: { stdout: "Consul v1.9.0\n" } } } }
    expect: { outcome: refused, step: safe, message: different versions }

  - name: another Consul took the snapshot
    params: { data_is_useless: true, version: 1.7.0 }
    world: *useless
    expect: { outcome: refused, step: safe, message: another version of Consul than the snapshot }

  - name: the operator does not agree
    params: { data_is_useless: true }
    answers: { agree: "no" }
    world: *useless
    expect: { outcome: refused, step: agree }

  - name: a leader is elected while the operator reads
    params: { data_is_useless: true }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }, after: { agree: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } } } }
    expect: { outcome: refused, step: recover, message: there is still a leader }

  - name: the data folder is only a guess, and nothing is in it
    world:
      consul_servers: &guessed
        files: { /var/lib/consul: null }
        services: { consul: stopped }
        http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }
        facts: { settings consul agent: {} }
        after: { scout: { files: { /var/lib/consul/raft/peers.info: null } } }
    expect: { outcome: refused, step: cluster-safe, message: its folder is not known }

  - name: Consul starts with data from another folder, which the snapshot does not replace
    params: { data_is_useless: true }
    world: { consul_servers: *guessed }
    expect: { outcome: failed, step: alone, message: keeps its data in another folder }

  - name: the servers are of another datacenter
    params: { data_is_useless: true, datacenter: paris }
    world: *useless
    expect: { outcome: refused, step: cluster-safe, message: not in datacenter paris }

  - name: the snapshot is of another datacenter
    params: { data_is_useless: true }
    world: &foreign { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }, consul-1: { commands: { contents.sh *: { stdout: '{ "datacenter": "paris", "keys": 3, "has_key": true, "has_token": true }' } } } }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: the snapshot of another datacenter is wanted
    params: { data_is_useless: true }
    answers: { agree: dc1-from-paris }
    world: *foreign
    expect: { outcome: ok, changed: [ restore ] }

  - name: the canary key has a typo
    params: { data_is_useless: true, canary_key: app/kye }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }, consul-1: { commands: { contents.sh *: { stdout: '{ "datacenter": "dc1", "keys": 3, "has_key": false, "has_token": true }' } } } }
    expect: { outcome: refused, step: safe, message: does not have the key app/kye }

  - name: the token is not in the snapshot
    params: { data_is_useless: true }
    world:
      consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }
      consul-1: { facts: { settings consul agent: { values: { acls: true } } }, commands: { contents.sh *: { stdout: '{ "datacenter": "dc1", "keys": 3, "has_key": true, "has_token": false }' } } }
    expect: { outcome: refused, step: safe, message: a management token that is in the snapshot }

  - name: the empty servers join a cluster that works, which keeps its data
    params: { data_is_useless: true, servers: "consul-1,consul-2" }
    world: { <<: *useless, consul-2: { http: { "http://127.0.0.1:8500/v1/status/peers": { json: [ "10.66.0.13:8300" ] } } } }
    expect: { outcome: failed, step: alone, message: whose data the snapshot would replace, undone: [ scout, put-aside, stop ] }

  - name: only one of the servers is named
    params: { data_is_useless: true, servers: consul-1 }
    world: *useless
    expect: { outcome: refused, step: cluster-safe, message: its settings expect more servers }

  - name: nobody is elected, and the server is left running
    params: { data_is_useless: true }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }, after: { lead: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } } } } }
    expect: { outcome: failed, step: loaded, message: it knows no leader, undone: [] }

  - name: the snapshot cannot be restored
    params: { data_is_useless: true }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }, consul-1: { commands: { "*raft.seed*": { exit: 1 } } } }
    expect: { outcome: failed, step: restore, undone: [ scout, put-aside, stop ] }

  - name: a client agent in the group is left alone
    params: { data_is_useless: true }
    world:
      consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } }
      consul-3:
        http: { "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Addr: 10.66.0.13, Tags: { role: node } } } } }
    expect: { outcome: refused, step: cluster-safe, message: a client agent }
