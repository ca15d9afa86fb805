test: consul/single-server-new-address
inventory:
  consul-1: { groups: [consul_servers], address: 10.66.0.19, vars: { consul_log: /var/log/consul/current } }

answers: { agree: dc1 }

world:
  consul-1:
    files: { /var/log/consul/current: "", /var/lib/consul/raft/raft.db: x, /var/lib/consul/raft/peers.info: help, /var/lib/consul/node-id: id-1 }
    services: { consul: running }
    http:
      "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.19:8300" }
      "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ &old { ID: id-1, Address: "10.66.0.11:8300", Voter: true } ] } }
    facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.19" } } }
    commands:
      agents.sh: { stdout: "[]" }
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
    after:
      start: &right { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ { ID: id-1, Address: "10.66.0.19:8300", Voter: true } ] } } } }
      new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } }

cases:
  - name: Raft gets the new address
    expect:
      outcome: ok
      files: { consul-1: { /var/lib/consul/raft/peers.json: { json: [ { id: id-1, address: "10.66.0.19:8300", non_voter: false } ] } } }

  - name: the nightly check has nothing to recover
    mode: check
    world: { consul-1: *right }
    expect: { outcome: ok, absent: [ has-moved ] }

  - name: Raft has another server too
    world:
      consul-1:
        http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ *old, { ID: id-2, Address: "10.66.0.12:8300", Voter: false } ] } } }
    expect: { outcome: refused, step: has-moved, message: would drop them }

  - name: peers.info is missing
    world: { consul-1: { files: { /var/lib/consul/raft/peers.info: null } } }
    expect: { outcome: refused, step: safe, message: peers.info is missing }

  - name: the operator does not agree
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree, unchanged: [ consul-1 ] }
