test: nomad/rolling-restart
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
      sync -f *: {}
    http:
      http://127.0.0.1:4646/.well-known/jwks.json: { body: '{"keys":[]}' }
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/status/leader: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648: {}
      http://127.0.0.1:4646/v1/var/refloat/canary: {}
      http://127.0.0.1:4646/v1/var/refloat/canary?stale: { json: { Items: { run: "{{run.id}}" } } }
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
  - name: all three restart
    expect: { outcome: ok, changed: [ stop, start, canary ] }

  - name: the others wait for a unit that stays unready
    world: { nomad-2: { after: { start: { services: { nomad: stopped } } } } }
    expect: { outcome: failed, step: is-ready, unchanged: [ nomad-1, nomad-3 ] }

  - name: the leader waits for a server that does not come back
    world: { nomad-2: { after: { start: { http: { "http://127.0.0.1:4646/v1/status/leader?stale": { json: "" } } } } } }
    expect: { outcome: failed, step: is-back, unchanged: [ nomad-1, nomad-3 ] }

  - name: the named server cannot be reached
    params: { only: nomad-3 }
    world: { nomad-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster, message: makes this host unreachable, changed: [] }

  - name: the quorum needs it
    params: { only: nomad-2 }
    world: { nomad-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: no majority, changed: [] }
