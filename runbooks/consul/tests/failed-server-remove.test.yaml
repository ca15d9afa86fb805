test: consul/failed-server-remove
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

params: { failed: consul-3 }
answers: { agree: dc1 }

world:
  consul_servers:
    files: { /var/log/consul/current: "", /var/lib/consul/raft/raft.db: x, /var/lib/consul/node-id: "" }
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/status/peers": { json: [ "10.66.0.11:8300", "10.66.0.12:8300", "10.66.0.13:8300" ] }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1, Version: 1.8.7 } } }
      "http://127.0.0.1:8500/v1/operator/raft/configuration":
        json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "10.66.0.13:8300", Voter: true } ] }
    commands:
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
      "[ ! -e /var/lib/consul ] || mv *": { files: { /var/lib/consul: null } }
      "consul force-leave *": {}
      consul members: { stdout: "Node Status\nconsul-1 alive\nconsul-2 alive\nconsul-3 failed\n" }
      "consul operator raft remove-peer *": {}
      consul operator raft list-peers: { stdout: "Node Address\nconsul-1 10.66.0.11:8300\nconsul-2 10.66.0.12:8300\nconsul-3 10.66.0.13:8300\n" }
    after:
      forget: { commands: { consul members: { stdout: "Node Status\nconsul-1 alive\nconsul-2 alive\nconsul-3 left\n" } } }
      remove-peer: { commands: { consul operator raft list-peers: { stdout: "Node Address\nconsul-1 10.66.0.11:8300\nconsul-2 10.66.0.12:8300\n" } } }
      new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } }
  consul-1:
    http:
      "http://127.0.0.1:8500/v1/agent/members":
        json: [ { Name: consul-1, Status: 1 }, { Name: consul-2, Status: 1 }, { Name: consul-3, Status: 4 } ]
  consul-3: { unreachable: true }

cases:
  - name: the others forget it
    expect:
      outcome: ok
      commands: { consul-1: [ consul force-leave consul-3, "consul operator raft remove-peer -address=10.66.0.13:8300*" ] }

  - name: the inventory no longer has it
    params: &unlisted { servers: "consul-[1:2]", failed: "", unlisted: "10.66.0.13:8300" }
    world: { consul_servers: { commands: { reach.sh *: { stdout: '{ "not_down": [] }' } } } }
    expect: { outcome: ok, commands: { consul-1: [ "consul operator raft remove-peer -address=10.66.0.13:8300*" ] } }

  - name: the inventory no longer has it, but it answers
    params: *unlisted
    world: { consul_servers: { commands: { reach.sh *: { stdout: '{ "not_down": [ "10.66.0.13:8300" ] }' } } } }
    expect: { outcome: refused, step: is-down, message: in `unlisted` answers }

  - name: no server is named
    params: { failed: "" }
    expect: { outcome: refused, step: is-down, message: no server is named }

  - name: the cluster has another name for it
    world:
      consul-1:
        facts: { settings consul agent: { launch: { running: true }, values: { datacenter: dc1 } } }
        commands:
          gossip.sh *: { stdout: "ip-10-66-0-13 10.66.0.13:8301 failed dc=dc1,port=8300,role=consul\n" }
          consul members: { stdout: "Node Status\nip-10-66-0-13 failed\n" }
    expect: { outcome: ok, commands: { consul-1: [ consul force-leave ip-10-66-0-13 ] } }

  - name: the cluster has another port for it
    world:
      consul-1:
        http: { "http://127.0.0.1:8500/v1/status/peers": &elsewhere { json: [ "10.66.0.11:8300", "10.66.0.12:8300", "10.66.0.13:9300" ] } }
        facts: { settings consul agent: { launch: { running: true }, values: { datacenter: dc1 } } }
        commands:
          gossip.sh *: { stdout: "consul-3 10.66.0.13:9301 failed dc=dc1,port=9300,role=consul\n" }
          consul operator raft list-peers: { stdout: "Node Address\nconsul-3 10.66.0.13:9300\n" }
    expect: { outcome: ok, commands: { consul-1: [ "consul operator raft remove-peer -address=10.66.0.13:9300*" ] } }

  - name: the cluster knows neither its name nor its address
    world: { consul-1: { http: { "http://127.0.0.1:8500/v1/status/peers": *elsewhere } } }
    expect: { outcome: refused, step: cluster-safe, message: "but has 10.66.0.13:9300" }

  - name: nightly check of a datacenter that is well has nothing to recover
    mode: check
    world:
      consul-1: { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Status: 1 } ] } } }
      consul-3: { unreachable: false }
    expect: { outcome: ok, absent: [ is-down, is-failed ] }

  - name: it answers
    world: { consul-3: { unreachable: false } }
    expect: { outcome: refused, step: is-down, message: a failed server answers }

  - name: the others know no leader
    world: { "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } }
    expect: { outcome: refused, step: cluster-safe, message: see consul/quorum-loss }

  - name: the others are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, step: cluster-safe, message: not in datacenter dc2 }

  - name: the others have not noticed yet
    world: { consul-1: { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Status: 1 } ] } } } }
    expect: { outcome: refused, step: is-failed, message: still report it as alive }

  - name: the operator does not agree
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree }

  - name: it comes back while the operator reads
    world: { consul-3: { after: { agree: { unreachable: false } } } }
    expect: { outcome: refused, step: forget }

  - name: the others do not forget it
    world: { consul-1: { after: { forget: { commands: { consul members: { stdout: "Node Status\nconsul-3 failed\n" } } } } } }
    expect: { outcome: failed, step: forget }

  - name: it stays in the Raft configuration
    world:
      consul-1: { after: { remove-peer: { commands: { consul operator raft list-peers: { stdout: "Node Address\nconsul-3 10.66.0.13:8300\n" } } } } }
    expect: { outcome: failed, step: remove-peer }
