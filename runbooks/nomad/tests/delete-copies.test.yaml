test: nomad/delete-copies
inventory: { "nomad-[1:3]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }

world:
  nomad_servers:
    files: { /d/raft/raft.db: x, /d/raft/peers.info: x, /d/keystore/key: kept }
    services: { nomad: running }
    commands:
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "10.0.0.1:4647", "servers": [
            { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
            { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
            { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      agents.sh: { stdout: "[]" }
      du -sk *: { stdout: "64" }
    facts:
      raft_log *:
        term: 2
        index: 20
        servers: &servers
          - { voter: true, id: id-1, address: "10.0.0.1:4647" }
          - { voter: true, id: id-2, address: "10.0.0.2:4647" }
          - { voter: true, id: id-3, address: "10.0.0.3:4647" }
    http:
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/status/leader: { json: "10.0.0.1:4647" }
  nomad-1:
    files: { /d/node-id: id-1 }
    facts:
      settings *:
        launch: { running: true, pid: 7, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1" }
  nomad-2:
    files: { /d/node-id: id-2 }
    facts:
      settings *:
        launch: { running: true, pid: 7, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
  nomad-3:
    files: { /d/node-id: id-3 }
    facts:
      settings *:
        launch: { running: true, pid: 7, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }

params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

cases:
  - name: the copy of that run is deleted
    world:
      nomad-1: &kept
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx\nbare" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: ok, changed: [ delete ], unchanged: [ nomad-2 ] }

  - name: a copy that cannot be compared needs its own answer
    answers: { agree-to-lose: delete }
    world:
      nomad-1: &unknown
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: refused, step: agree-to-lose, unchanged: [ nomad-1 ] }

  - name: that answer deletes it
    answers: { agree-to-lose: discard }
    world: { nomad-1: *unknown }
    expect: { outcome: ok, changed: [ delete ] }

  - name: a cluster in trouble keeps its copies
    world: { nomad-1: *kept, nomad-2: { unreachable: true } }
    expect: { outcome: refused, step: may-delete, message: not healthy }

  - name: only a kept copy is deleted
    params: { delete: [ "nomad-1:/etc" ] }
    world: { nomad-1: *kept }
    expect: { outcome: refused, step: may-delete, message: no kept copy }
