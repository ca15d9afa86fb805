test: consul/deregister-old-nodes
inventory:
  consul-1: { groups: [consul_servers], address: 10.66.0.11 }
params: { agents: consul-1 }
answers: { agree: "yes" }

world:
  consul-1:
    services: { consul: running }
    files: { /var/lib/consul/node-id: new }
    http:
      "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-1, Status: 1, Tags: { id: new } } ] }
      "http://127.0.0.1:8500/v1/catalog/node/consul-1?consistent": { json: { Node: { ID: old }, Services: { web: {} } } }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { NodeID: new } } }
      "http://127.0.0.1:8500/v1/catalog/deregister": { json: true }
    after: { deregister: { http: &own { "http://127.0.0.1:8500/v1/catalog/node/consul-1?consistent": { json: { Node: { ID: new } } } } } }

cases:
  - name: the agent takes its name
    expect: { outcome: ok, changed: [ deregister ], outputs: { freed: [ consul-1 ] } }

  - name: the catalog has the agent itself
    world: { consul-1: { http: *own } }
    expect: { outcome: refused, step: is-shadowed }

  - name: the earlier node is alive
    world:
      consul-1:
        http:
          "http://127.0.0.1:8500/v1/agent/members":
            json: [ { Name: consul-1, Status: 1, Tags: { id: new } }, { Name: twin, Status: 1, Tags: { id: old } } ]
    expect: { outcome: refused, step: is-gone }

  - name: the nightly check names no agent
    mode: check
    params: { agents: "all:!all" }
    expect: { outcome: ok }
