test: consul/delete-copies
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

params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

cases:
  - name: the copy of that run is deleted
    world:
      consul-1: &kept
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx\nbare" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: ok, changed: [ delete ], unchanged: [ consul-2 ] }

  - name: a copy that cannot be compared needs its own answer
    answers: { agree-to-lose: delete }
    world:
      consul-1: &unknown
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: refused, step: agree-to-lose, unchanged: [ consul-1 ] }

  - name: that answer deletes it
    answers: { agree-to-lose: discard }
    world: { consul-1: *unknown }
    expect: { outcome: ok, changed: [ delete ] }

  - name: a cluster in trouble keeps its copies
    world: { consul-1: *kept, consul-2: { unreachable: true } }
    expect: { outcome: refused, step: may-delete, message: not healthy }

  - name: only a kept copy is deleted
    params: { delete: [ "consul-1:/etc" ] }
    world: { consul-1: *kept }
    expect: { outcome: refused, step: may-delete, message: no kept copy }
