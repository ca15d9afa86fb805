test: consul/fence-returned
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

params: { lost: consul-3 }
answers: { agree: "yes" }

cases:
  - name: without a note nothing is fenced
    expect: { outcome: refused, step: is-back, message: no server has the note }

  - name: a server with another ID is not fenced
    params: { lost: consul-2 }
    world: &noted
      consul-1:
        files:
          /var/lib/consul.given-up.json: |
            { "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "kept": "id-1", "entry": { "term": 1, "index": 5 }, "checksums": [], "lost": [ "id-3" ] }
      consul-3: { commands: { copies.sh *: {} } }
    expect: { outcome: refused, step: is-back, message: has not given up its ID }

  - name: a server that is kept is not stopped
    params: { keep: true }
    world: *noted
    expect: { outcome: ok, changed: [ kept ] }
