test: consul/join-agents
inventory:
  consul-1: { groups: [consul_servers], address: 10.66.0.11 }
  "web-[1:2]": { address: "10.66.0.2{{n}}" }
params: { agents: web-1 }

world:
  all:
    services: { consul: running }
  consul-1:
    http:
      "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Tags: { role: consul } } } }
  "web-[1:2]":
    commands: { "consul join *": {} }
    http:
      "http://127.0.0.1:8500/v1/status/leader": &alone { status: 500, body: No known Consul servers }
      "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": *alone
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Tags: { role: node } } } }
    after: { join: { http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { body: "null" } } } }

cases:
  - name: the agent joins the server
    expect: { outcome: ok, changed: [ join ], commands: { web-1: [ "consul join 10.66.0.11:8301" ] } }

  - name: the agent knows the leader
    world: { web-1: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: is-apart }

  - name: one agent is of another cluster
    params: { agents: "web-[1:2]" }
    world: { web-2: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.77.0.11:8300" } } } }
    expect: { outcome: refused, step: cluster-safe, message: would merge two clusters }

  - name: the server has no leader
    world: { consul-1: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } }
    expect: { outcome: refused, step: cluster-safe, message: no server knows a leader }

  - name: a server is not joined
    world:
      web-1:
        http:
          "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Tags: { role: consul } } } }
    expect: { outcome: refused, step: cluster-safe, message: no client agent }

  - name: reads still fail afterwards
    world: { web-1: { after: { join: { http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": *alone } } } } }
    expect: { outcome: failed, step: served }

  - name: the nightly check names no agent
    mode: check
    params: { agents: "all:!all" }
    expect: { outcome: ok }
