test: consul/cancel-quorum-loss
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

world:
  consul_servers:
    files: { /var/lib/consul/raft/raft.db: x }
    services: { consul: running }
    http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { body: "null" } }
    facts: { settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul } } }
    commands:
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

params: { waiting: consul-1 }

cases:
  - name: a peers.json that waits is deleted
    world:
      consul-1:
        files: &waits { /var/lib/consul/raft/peers.json: "[]" }
        services: { consul: stopped }
    expect: { outcome: ok, files: { consul-1: { /var/lib/consul/raft/peers.json: null } } }

  - name: a server that may be reading it keeps it
    world: { consul-1: { files: *waits } }
    expect: { outcome: refused, step: has-not-begun, changed: [] }

  - name: a draft goes with its note
    world:
      consul-1:
        files: { /var/lib/consul/raft/peers.draft: "[]", /var/lib/consul.given-up.json: "{}" }
        services: { consul: stopped }
    expect: &clean
      outcome: ok
      files:
        consul-1: { /var/lib/consul/raft/peers.json: null, /var/lib/consul/raft/peers.draft: null, /var/lib/consul.given-up.json: null }

  - name: so does a peers.json beside a draft
    world:
      consul-1:
        files: { <<: *waits, /var/lib/consul/raft/peers.draft: "[]", /var/lib/consul.given-up.json: "{}" }
        services: { consul: stopped }
    expect: *clean

  - name: a note that counts stays
    world: { consul-1: { files: { /var/lib/consul.given-up.json: "{}" }, services: { consul: stopped } } }
    expect: { outcome: refused, step: has-not-begun, changed: [] }
