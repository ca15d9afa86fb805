test: nomad/new-address
inventory: { nomad-1: { groups: [nomad_servers], address: "10.0.0.9" } }
answers: { agree: "yes" }

world:
  nomad_servers:
    files: { /d/raft/raft.db: x, /d/raft/peers.info: x, /d/keystore/key: kept }
    services: { nomad: running }
    commands:
      "*tar -C*": { stdout: "/d.before-{{run.id}}.tar.gz", files: { "/d.before-{{run.id}}.tar.gz": packed } }
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "10.0.0.9:4647", "servers": [
            { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" } ] }
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      agents.sh: { stdout: "[]" }
      du -sk *: { stdout: "64" }
      sync -f *: {}
    facts:
      raft_log *: { term: 2, index: 20, servers: [ { voter: true, id: id-1, address: "10.0.0.1:4647" } ] }
    http:
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "" }
      http://127.0.0.1:4646/v1/status/leader: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/agent/join?address=10.0.0.9%3A4648: {}
      http://127.0.0.1:4646/v1/var/refloat/canary: {}
      http://127.0.0.1:4646/v1/var/refloat/canary?stale: { json: { Items: { run: "{{run.id}}" } } }
      http://127.0.0.1:4646/v1/operator/raft/configuration: &voters
        json:
          Servers:
            - { ID: id-1, Node: nomad-1, Address: "10.0.0.9:4647", Voter: true, Leader: true }
  nomad-1:
    files: { /d/node-id: id-1 }
    after: { start: { files: { /d/raft/peers.json: null } } }
    commands:
      "*refloat-copy.json*": { files: { "/d.before-{{run.id}}/raft": backup } }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.9" }

cases:
  - name: the only voter has moved
    expect: { outcome: ok, changed: [ backup, peers, start ] }

  - name: it has not moved
    world:
      nomad-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1" }
    expect: { outcome: refused, step: has-moved, changed: [] }

  - name: there are other voters
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: has-moved, changed: [] }
