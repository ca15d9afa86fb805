test: consul/rolling-restart
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

world:
  consul_servers:
    files: { /var/lib/consul/raft/raft.db: x, /var/log/consul/current: "" }
    services: { consul: running }
    http:
      "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { body: "null" }
      "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1, Version: 1.8.7 } } }
      "http://127.0.0.1:8500/v1/operator/raft/configuration":
        json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "10.66.0.13:8300", Voter: true } ] }
    after: { new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } } }
    facts: { settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul } } }
    commands:
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
      consul version: { stdout: Consul v1.8.7 }
      reach.sh *: { stdout: '{ "open": [], "silent": [] }' }
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.11:8300", "servers": [
            { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
            { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
            { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
  consul-1: { files: { /var/lib/consul/node-id: id-1 } }
  consul-2: { files: { /var/lib/consul/node-id: id-2 } }
  consul-3: { files: { /var/lib/consul/node-id: id-3 } }

cases:
  - name: all three restart
    expect: { outcome: ok, changed: [ stop, start ], outputs: { restarted: [ consul-2, consul-3, consul-1 ] } }

  - name: a unit of Type=notify is ready only after a join
    params: { only: consul-2 }
    world:
      consul-2:
        commands: { consul join *: {} }
        after: { start: &unready { services: { consul: stopped } }, join: { services: { consul: running } } }
    expect: { outcome: ok, changed: [ join ] }

  - name: the others wait for a unit that stays unready
    world: { consul-2: { commands: { consul join *: {} }, after: { start: *unready } } }
    expect: { outcome: failed, step: is-ready, unchanged: [ consul-1, consul-3 ] }

  - name: the leader waits for a server that does not come back
    world: { consul-2: { after: { start: { http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { status: 500 } } } } } }
    expect: { outcome: failed, step: is-back, unchanged: [ consul-1, consul-3 ] }

  - name: the named server cannot be reached
    params: { only: consul-3 }
    world: { consul-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster, message: makes this host unreachable, changed: [] }

  - name: the quorum needs it
    params: { only: consul-2 }
    world: { consul-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: no majority, changed: [] }

  - name: a server fails meanwhile
    params: { only: "consul-[1:2]" }
    world: { consul-3: { after: { start: { services: { consul: stopped }, commands: { raft.sh: { stdout: "{}" } } } } } }
    expect: { outcome: failed, step: now-safe, message: no majority, unchanged: [ consul-1 ] }

  - name: its files are gone
    params: { only: consul-2 }
    world: { consul-2: { files: { /var/lib/consul/raft: null } } }
    expect: { outcome: refused, step: cluster-safe, message: could not start from its files }
