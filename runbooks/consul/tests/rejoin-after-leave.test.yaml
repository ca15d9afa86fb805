test: consul/rejoin-after-leave
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

params: { left: consul-3 }

world:
  consul_servers:
    files: { /var/log/consul/current: "", /var/lib/consul/raft/raft.db: x }
    facts:
      raft_log *:
        term: 2
        index: 9
        servers: &three
          - &one { voter: true, id: id-1, address: "10.66.0.11:8300" }
          - &two { voter: true, id: id-2, address: "10.66.0.12:8300" }
          - &third { voter: true, id: id-3, address: "10.66.0.13:8300" }
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { body: "null" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1, Version: 1.8.7 } } }
      "http://127.0.0.1:8500/v1/operator/raft/configuration":
        json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "10.66.0.13:8300", Voter: true } ] }
    commands:
      "*tar -C*": { stdout: "/var/lib/consul.before-{{run.id}}.tar.gz", files: { "/var/lib/consul.before-{{run.id}}.tar.gz": packed } }
      du -sk *: { stdout: "120" }
      consul version: { stdout: Consul v1.8.7 }
      reach.sh *: { stdout: "{}" }
      "*refloat-copy.json*": { files: { "/var/lib/consul.before-{{run.id}}/raft": backup } }
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
      "[ ! -e /var/lib/consul ] || mv *": { files: { /var/lib/consul: null } }
      "consul join *": {}
    after: { new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } } }
  consul-1: { files: { /var/lib/consul/node-id: id-1 } }
  consul-2: { files: { /var/lib/consul/node-id: id-2 } }
  consul-3:
    files: { /var/lib/consul/node-id: id-3 }
    services: { consul: stopped }
    http: { "http://127.0.0.1:8500/v1/status/leader": &nobody { json: "" } }
    after: { join: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }

cases:
  - name: it joins the others
    expect: { outcome: ok, changed: [ start, join ], commands: { consul-3: [ "consul join 10.66.0.11:8301" ] }, outputs: { failure_tolerance: 1, next: null } }

  - name: the leader forgets a server that it lists and does not reach
    world:
      "consul-[1:2]":
        facts: { raft_log *: { term: 2, index: 12, terms: [ { term: 2, index: 1 } ], servers: [ *one, *two, { voter: false, id: id-3, address: "10.66.0.13:8300" } ] } }
        commands: { "consul operator raft remove-peer *": {} }
        http:
          "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Status: 4, Tags: { id: id-3 } } ] }
          "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ { ID: id-3, Address: "10.66.0.13:8300", Voter: false } ] } }
        after:
          remove-passed: &removed { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [] } } } }
          start-later: &added
            http:
              "http://127.0.0.1:8500/v1/operator/raft/configuration": &all-vote
                json: { Servers: [ { ID: id-1, Address: "10.66.0.11:8300", Voter: true }, { ID: id-2, Address: "10.66.0.12:8300", Voter: true }, { ID: id-3, Address: "10.66.0.13:8300", Voter: true } ] }
      consul-3: { services: { consul: running } }
    expect: { outcome: ok, changed: [ stop-passed, remove-passed, start-later ] }

  - name: a voter that has joined and gets no entries is forgotten too
    world:
      "consul-[1:2]":
        commands: { "consul operator raft remove-peer *": {} }
        http:
          "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Status: 1, Tags: { id: id-3 } } ] }
          "http://127.0.0.1:8500/v1/operator/raft/configuration": *all-vote
        after:
          stop-passed: { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Status: 4, Tags: { id: id-3 } } ] } } }
          remove-passed: *removed
          start-later: *added
      consul-3: { services: { consul: running } }
    expect: { outcome: ok, changed: [ stop-passed, remove-passed, start-later ] }

  - name: a server gets its ID back from Raft
    params: { left: consul_servers }
    world:
      consul_servers: { services: { consul: stopped }, http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }, after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } } }
      consul-3:
        files: { /var/lib/consul/node-id: "" }
        facts: { last_exit consul: { failed: true, reason: "failed to setup node ID: uuid string is wrong length" } }
    expect: { outcome: ok, changed: [ write-id, start ], files: { consul-3: { /var/lib/consul/node-id: id-3 } } }

  - name: all have left, and the others join the last one
    params: { left: consul_servers }
    world:
      consul_servers: { services: { consul: stopped }, http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }, after: { join: [ { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.12:8300" } } } ] } }
      consul-2:
        facts: { raft_log *: { term: 3, index: 12, terms: [ { term: 2, index: 1 }, { term: 3, index: 10 } ], servers: [ *two ] } }
        after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.12:8300" } } } }
      "consul-1": { facts: &left { raft_log *: { term: 2, index: 9, servers: [ *two, *third ] } } }
      consul-3: { facts: *left, after: { join: [ { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.12:8300" } } } ] } }
    expect: { outcome: ok, commands: { consul-1: [ "consul join 10.66.0.12:8301" ], consul-3: [ "consul join 10.66.0.12:8301" ] } }

  - name: nightly check of a datacenter that is whole has nothing to recover
    mode: check
    world: { consul-3: { services: { consul: running }, http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: ok, absent: [ is-alone ] }

  - name: a check in the outage is ready, and what another one does not see now is open
    mode: check
    world: { consul-2: { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [] } } } } }
    expect: { outcome: ok, absent: [], unknown: { voters: start } }

  - name: it follows a leader
    world: { consul-3: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: is-alone, message: has a leader }

  - name: two crashed, and the third waits for them
    params: { left: "consul-[2:3]" }
    world:
      consul_servers: &leaderless
        http: { "http://127.0.0.1:8500/v1/status/leader": *nobody, "http://127.0.0.1:8500/v1/status/peers": { json: [ "10.66.0.11:8300", "10.66.0.12:8300", "10.66.0.13:8300" ] } }
        after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
      consul-2: { services: { consul: stopped } }
    expect: { outcome: ok, changed: [ start ] }

  - name: two crashed, and the third is lost
    params: { left: "consul-[2:3]" }
    world: { consul_servers: *leaderless, consul-1: { unreachable: true } }
    expect: { outcome: ok, changed: [ start ] }

  - name: a person knows that a disk was restored, and waits for the third
    params: { left: "consul-[2:3]" }
    answers: { accept-silent: "no" }
    world: { consul_servers: *leaderless, consul-1: { unreachable: true } }
    expect: { outcome: refused, step: accept-silent, changed: [] }

  - name: one has left for good, and another crashed
    world:
      consul_servers: *leaderless
      consul-1: { http: { "http://127.0.0.1:8500/v1/status/peers": { json: [ "10.66.0.11:8300", "10.66.0.13:8300" ] } } }
      consul-2: { services: { consul: stopped }, http: { "http://127.0.0.1:8500/v1/status/peers": null }, after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": null } } } }
    expect: { outcome: ok }

  - name: the other servers with data are stopped too
    world: { consul_servers: *leaderless, "consul-[1:2]": { services: { consul: stopped } } }
    expect: { outcome: refused, step: cluster-safe, message: name it in `left` too }

  - name: those that stayed have no leader and were recovered without it
    world: { "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }, facts: { raft_log *: { term: 3, index: 12, servers: [ *one, *two ] } } } }
    expect: { outcome: refused, step: cluster-safe, message: no longer count these }

  - name: all have new addresses, and are told of each other
    params: { left: consul_servers }
    world:
      consul_servers:
        http: { "http://127.0.0.1:8500/v1/status/leader": *nobody }
        facts: { raft_log *: { term: 2, index: 9, servers: [ *one, *two, { voter: true, id: id-3, address: "10.66.0.3:8300" } ] } }
        after: { meet: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: ok, commands: { consul-1: [ "consul join 10.66.0.11:8301 10.66.0.12:8301 10.66.0.13:8301" ] } }

  - name: a server that runs without data does not vote for an older copy
    params: { left: "consul-[2:3]" }
    world:
      consul_servers: *leaderless
      consul-1: { commands: { raft.sh: &none { stdout: '{ "from": "api", "term": 0, "index": 0, "servers": [] }' } } }
      consul-2: { services: { consul: stopped }, facts: &newer { raft_log *: { term: 3, index: 12, terms: [ { term: 2, index: 1 }, { term: 3, index: 10 } ], servers: *three } } }
    expect: { outcome: ok, changed: [ hold-back, backup, start ], files: { consul-3: { "/var/lib/consul.before-{{run.id}}.tar.gz": packed } } }

  - name: a stopped server with newer data is not left out
    params: { left: "consul-[2:3]" }
    world: { consul_servers: *leaderless, consul-1: { services: { consul: stopped }, facts: *newer } }
    expect: { outcome: refused, step: cluster-safe, message: name it in `left` too }

  - name: newer data that cannot start is given up only if the operator agrees
    params: { left: "consul-[2:3]" }
    answers: { accept-loss: "no" }
    world:
      consul_servers: *leaderless
      consul-1: { services: { consul: stopped }, facts: { <<: *newer, volume *: { free_bytes: 0 } } }
    expect: { outcome: refused, step: accept-loss }

  - name: it has newer data than the leader
    world: { consul-3: { facts: *newer } }
    expect: { outcome: refused, step: cluster-safe, message: may have writes that the cluster lacks }

  - name: its last start failed, and the operator has mended that
    world: { consul-3: { facts: { last_exit consul: { failed: true, reason: Error parsing } } } }
    expect: { outcome: ok }

  - name: logs that cannot be read are asked, and the empty server stays stopped
    params: { left: consul_servers }
    world:
      consul_servers: &unread
        <<: *leaderless
        services: { consul: stopped }
        facts: { raft_log *: { error: an unknown store } }
        after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } }, wake: &tells { commands: { raft.sh: { stdout: '{ "term": 2, "index": 9, "servers": [ { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" }, { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" }, { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }' } } } }
      consul-2: { after: { wake: { commands: { raft.sh: *none } } } }
    expect: { outcome: ok, changed: [ wake, rest, start ], commands: { consul-3: [ "consul kv put *" ] }, skipped: [ accept-loss ] }

  - name: a lone copy that was asked stays running for the next diagnosis
    world: { consul_servers: *unread, "consul-[1:2]": { unreachable: true } }
    expect: { outcome: handed-over, step: give-up, changed: [ wake, rest, keep-running ] }

  - name: all were off for over a week
    params: { left: consul_servers }
    world:
      consul_servers:
        <<: *leaderless
        services: { consul: stopped }
        files: { /var/lib/consul/server_metadata.json: old }
        commands: { off.sh *: { stdout: "700000" } }
    expect: { outcome: ok, files: { consul-1: { /var/lib/consul/server_metadata.json: null } } }

  - name: a loss of power has emptied server_metadata.json
    world:
      consul-3:
        files: { /var/lib/consul/server_metadata.json: "" }
        facts: { last_exit *: { failed: true, reason: "error reading server metadata: unexpected end of JSON input" } }
    expect: { outcome: ok, changed: [ move-broken ], files: { consul-3: { /var/lib/consul/server_metadata.json: null } } }

  - name: its volume is not mounted
    world: { consul-3: { facts: { volume *: { unmounted: /var/lib/consul } } } }
    expect: { outcome: refused, step: before-safe, message: is not mounted }

  - name: Consul does not start
    world: { consul-3: { after: { start: { log: [ { line: "==> Error starting agent" } ], http: { "http://127.0.0.1:8500/v1/status/leader": null } } } } }
    expect: { outcome: failed, step: start, message: Error starting agent }

  - name: it is too few for a leader
    world: { "consul-[1:2]": { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: "too few servers run to elect a leader" }

  - name: the canary key has a typo
    params: { canary_key: app/kye }
    world: { consul_servers: { commands: { holds.sh * key *: { stdout: "no" } } } }
    expect: { outcome: refused, step: before-safe, message: app/kye }

  - name: those that stayed are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, step: before-safe, message: not in datacenter dc2 }

  - name: it has no data
    world: { consul-3: { files: { /var/lib/consul/raft/raft.db: null } } }
    expect: { outcome: refused, step: cluster-safe, message: see consul/add-servers }

  - name: nobody leads when all have left
    params: { left: consul_servers }
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody, "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { status: 500 } } } }
    expect: { outcome: failed, step: somebody-leads, message: there is no leader }

  - name: it does not join
    world: { consul-3: { after: { join: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } } } } }
    expect: { outcome: failed, step: led }

  - name: it does not get a vote
    world: { consul-3: { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [] } } } } }
    expect: { outcome: failed, step: votes }

  - name: a copy that the leader has removed and outgrown is backed up
    world: { "consul-[1:2]": { facts: { raft_log *: { term: 5, index: 90, terms: [ { term: 2, index: 1 }, { term: 5, index: 10 } ], servers: [ *one, *two ] } } } }
    expect: { outcome: ok, changed: [ backup ] }

  - name: the operator is asked if the leader's log no longer shows that it has that copy's entries
    answers: { accept-overruled: "no" }
    world: { "consul-[1:2]": { facts: { raft_log *: { term: 5, index: 90, terms: [ { term: 5, index: 80 } ], servers: [ *one, *two ] } } } }
    expect: { outcome: refused, step: accept-overruled, changed: [] }
