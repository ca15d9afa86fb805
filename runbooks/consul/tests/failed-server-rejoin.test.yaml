test: consul/failed-server-rejoin
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

params: { failed: consul-3 }

world:
  consul_servers:
    files: { /var/log/consul/current: "", /var/lib/consul/raft/raft.db: x, /var/lib/consul/node-id: "" }
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1, Version: 1.8.7 } } }
      "http://127.0.0.1:8500/v1/operator/raft/configuration":
        json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "10.66.0.13:8300", Voter: true } ] }
    commands:
      "*tar -C*": { stdout: "/var/lib/consul.before-{{run.id}}.tar.gz", files: { "/var/lib/consul.before-{{run.id}}.tar.gz": packed } }
      du -sk *: { stdout: "120" }
      "*refloat-copy.json*": { files: { "/var/lib/consul.before-{{run.id}}/raft": backup } }
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
      "[ ! -e /var/lib/consul ] || mv *": { files: { /var/lib/consul: null } }
      "[ ! -e /var/lib/consul/node-id ] || sync *": {}
      "consul join *": {}
      "[ ! -e /var/lib/consul/*.failed-* ] || *": {}
    after: { new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } } }
  "consul-[1:2]":
    http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Addr: 10.66.0.13, Tags: { id: id-3 } } ] } }
  consul-3:                    # it is back, and its Consul is not started
    files: { /var/lib/consul/node-id: id-3, /var/lib/consul/serf/local.keyring: key, /var/lib/consul/acl-tokens.json: token, /var/lib/consul/server_metadata.json: old }
    services: { consul: stopped }
    http: { "http://127.0.0.1:8500/v1/status/leader": &nobody { json: "" } }
    after:
      start: { log: [ { after: 1s, line: "==> Consul agent running!" } ], http: { "http://127.0.0.1:8500/v1/status/leader": *leader } }

cases:
  - name: with its data it catches up
    expect: { outcome: ok, changed: [ start ], skipped: [ put-aside ], files: { consul-3: { /var/lib/consul/raft/raft.db: x } } }

  - name: without its data it gets everything from the others
    params: { discard_data: true }
    expect:
      outcome: ok
      files:
        consul-3:
          /var/lib/consul/raft/raft.db: null
          /var/lib/consul/server_metadata.json: null
          "/var/lib/consul/raft.failed-{{run.id}}/raft.db": x
          /var/lib/consul/serf/local.keyring: key
          /var/lib/consul/acl-tokens.json: token

  - name: a fenced server starts however long it was off
    world: { consul-3: { files: { /var/lib/consul/raft/raft.db: null }, facts: { settings consul agent: { values: { server: true, data_dir: /var/lib/consul } } } } }
    expect: { outcome: ok, files: { consul-3: { /var/lib/consul/server_metadata.json: null, /var/lib/consul/serf/local.keyring: key } } }

  - name: its data is newer than the cluster's
    world: &ahead
      "consul-[1:2]":
        commands: { raft.sh: { stdout: '{ "term": 2, "index": 9, "leader": "10.66.0.11:8300", "servers": [ { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }' } }
      consul-3: { facts: { raft_log *: { term: 3, index: 40, servers: [ { voter: true, id: id-3, address: "10.66.0.13:8300" } ] } } }
    expect: { outcome: refused, step: cluster-safe, message: may have writes that the cluster lacks }

  - name: newer data is given up if the operator says so
    params: { discard_data: true }
    world: *ahead
    expect: { outcome: ok, changed: [ put-aside ] }

  - name: it is a client agent
    world: { consul-3: { files: { /var/lib/consul/raft: null }, facts: { settings consul agent: { values: { server: false, data_dir: /var/lib/consul } } } } }
    expect: { outcome: refused, step: cluster-safe, message: a client agent }

  - name: its volume is not mounted
    world: { consul-3: { files: { /var/lib/consul/raft/raft.db: null }, facts: { volume *: { unmounted: /var/lib/consul } } } }
    expect: { outcome: refused, step: cluster-safe, message: is not mounted }

  - name: the cluster knows it by its IPv6 address
    world:
      "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Addr: "fd00::3", Tags: { id: id-3 } } ] } } }
      consul-3: { facts: { settings consul agent: { values: { datacenter: dc1, address: "fd00::3" } } } }
      consul_servers:
        http:
          "http://127.0.0.1:8500/v1/operator/raft/configuration":
            json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "[fd00::3]:8300", Voter: true } ] }
    expect: { outcome: ok }

  - name: without data it would elect itself
    params: { discard_data: true }
    world: { consul-3: { facts: { settings consul agent: { values: { datacenter: dc1, bootstrap: true } } } } }
    expect: { outcome: refused, step: cluster-safe, message: start a second cluster }

  - name: it does not find the others by itself
    world:
      consul-3:
        after:
          start: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } }
          join: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } }
    expect: { outcome: ok, commands: { consul-3: [ "consul join 10.66.0.11:8301" ] } }

  - name: nightly check of a datacenter that is well has nothing to recover
    mode: check
    world: { consul-3: { services: { consul: running }, http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: ok, absent: [ is-down ] }

  - name: one more server is down
    world: { consul-2: { unreachable: true } }
    expect: { outcome: ok, changed: [ start ] }

  - name: it follows a leader
    world: { consul-3: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: is-down, message: has a leader }

  - name: the others know no leader
    world: { "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } } }
    expect: { outcome: refused, step: cluster-safe, message: consul/rejoin-after-leave }

  - name: the others are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, step: cluster-safe, message: not in datacenter dc2 }

  - name: it has another address than before
    world:
      "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Addr: 10.66.0.99, Tags: { id: id-3 } } ] } } }
    expect: { outcome: refused, step: cluster-safe, message: under another address }

  - name: it says itself that it has moved
    world:
      "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Addr: 10.66.0.99, Tags: { id: id-3 } } ] } } }
      consul-3: { facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.13" } } } }
    expect: { outcome: ok }

  - name: Consul does not start with what it has, and all is as before
    params: { discard_data: true }
    world: { consul-3: { after: { start: { log: [ { line: "==> Error starting agent" } ] } } } }
    expect: { outcome: failed, step: start, undone: [ start, put-aside ], files: { consul-3: { /var/lib/consul/raft/raft.db: x } } }

  - name: its disk is new, and a folder is made
    world: { consul-3: { files: { /var/lib/consul: null } } }
    expect: { outcome: ok, changed: [ folder ] }

  - name: it does not get a vote
    world: { consul-3: { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [] } } } } }
    expect: { outcome: failed, step: votes, undone: [] }

  - name: a copy that the leader has outgrown is backed up, and the duty of an earlier run learns of the join
    answers: { accept-overruled: "yes" }
    world: &outgrown
      "consul-[1:2]":
        commands:
          raft.sh:
            stdout: |
              { "term": 5, "index": 90, "leader": "10.66.0.11:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" } ] }
      consul-3:
        commands: { consul version: { stdout: Consul v1.8.7 } }
        facts:
          raft_log *:
            term: 3
            index: 40
            servers:
              - { voter: true, id: id-1, address: "10.66.0.11:8300" }
              - { voter: true, id: id-2, address: "10.66.0.12:8300" }
              - { voter: true, id: id-3, address: "10.66.0.13:8300" }
    expect:
      outcome: ok
      changed: [ backup ]
      files: { consul-3: { /var/lib/consul/refloat-joined: "{{run.id}}\n" } }

  - name: that copy stays unless the operator agrees
    answers: { accept-overruled: "no" }
    world: *outgrown
    expect: { outcome: refused, step: accept-overruled, changed: [] }

  - name: a log that cannot be read is moved aside if the cluster no longer counts its server
    answers: { accept-loss: "yes" }
    world: &unreadable
      "consul-[1:2]":
        commands:
          raft.sh:
            stdout: |
              { "term": 5, "index": 90, "leader": "10.66.0.11:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" } ] }
      consul-3: { commands: { consul version: { stdout: Consul v1.8.7 } }, facts: { raft_log *: { error: an unknown layout } } }
    expect:
      outcome: ok
      files: { consul-3: { /var/lib/consul/raft/raft.db: null, "/var/lib/consul/raft.failed-{{run.id}}/raft.db": x } }

  - name: that log stays unless the operator agrees
    answers: { accept-loss: "no" }
    world: *unreadable
    expect: { outcome: refused, step: accept-loss, changed: [] }

  - name: its service starts it again and again with damaged data
    params: { discard_data: true }
    world:
      consul-3:
        services: { consul: running }
        http: { "http://127.0.0.1:8500/v1/status/leader": null }
        facts: { raft_log *: { damage: invalid database } }
    expect: { outcome: ok, changed: [ put-aside ] }
