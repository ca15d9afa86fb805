test: nomad/try-write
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
    http:
      http://127.0.0.1:4646/.well-known/jwks.json: { body: '{"keys":[]}' }
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/status/leader: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/var/refloat/try-write: { json: { Items: { run: "{{run.id}}" } } }
      http://127.0.0.1:4646/v1/operator/raft/configuration:
        json:
          Servers:
            - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
            - { ID: id-2, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: false }
            - { ID: id-3, Node: nomad-3, Address: "10.0.0.3:4647", Voter: true, Leader: false }
  nomad-1:
    files: { /d/node-id: id-1 }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1" }
  nomad-2:
    files: { /d/node-id: id-2 }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
  nomad-3:
    files: { /d/node-id: id-3 }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }

cases:
  - name: one server writes
    expect: { outcome: ok, changed: [ write, tidy ], unchanged: [ nomad-2, nomad-3 ] }

  - name: the write fails
    world: { nomad_servers: { http: { "http://127.0.0.1:4646/v1/var/refloat/try-write": { status: 500 } } } }
    expect: { outcome: failed, step: write }
