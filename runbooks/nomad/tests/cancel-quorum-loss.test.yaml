test: nomad/cancel-quorum-loss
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

params: { waiting: nomad-1 }

cases:
  - name: a peers.json that waits is deleted
    world:
      nomad-1:
        files: &waits { /d/raft/peers.json: "[]" }
        services: { nomad: stopped }
    expect: { outcome: ok, files: { nomad-1: { /d/raft/peers.json: null } } }

  - name: a server that may be reading it keeps it
    world: { nomad-1: { files: *waits } }
    expect: { outcome: refused, step: has-not-begun, changed: [] }
