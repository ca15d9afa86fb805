test: nomad/start
inventory: { "nomad-[1:3]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }
params: { stopped: nomad-2 }

world:
  nomad_servers:
    files: { /d/raft/raft.db: x, /d/raft/peers.info: x, /d/keystore/key: kept }
    services: { nomad: running }
    commands:
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
            { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
            { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
            { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      obstacle.sh *: { stdout: '{ "cause": "", "why": "", "disk_full": false }' }
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      agents.sh: { stdout: "[]" }
      "cd * wc -l*": { stdout: "1" }
      du -sk *: { stdout: "64" }
    http:
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "" }
      http://127.0.0.1:4646/v1/status/leader: { json: "10.0.0.1:4647" }
      http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648: {}
      http://127.0.0.1:4646/v1/var/refloat/canary: {}
      http://127.0.0.1:4646/v1/var/refloat/canary?stale: { json: { Items: { run: "{{run.id}}" } } }
      http://127.0.0.1:4646/v1/operator/raft/configuration: &voters
        json:
          Servers:
            - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
            - { ID: id-2, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: false }
            - { ID: id-3, Node: nomad-3, Address: "10.0.0.3:4647", Voter: true, Leader: false }
  nomad-1:
    files: { /d/node-id: id-1 }
    commands:
      server.sh *:
        stdout: |
          { "running": true, "program": "nomad", "data_dir": "/d", "region": "eu",
            "node_id": "id-1", "ip": "10.0.0.1" }
  nomad-2:
    files: { /d/node-id: id-2 }
    services: { nomad: stopped }
    commands:
      server.sh *:
        stdout: |
          { "running": false, "program": "nomad", "data_dir": "/d", "region": "eu",
            "node_id": "id-2", "ip": "10.0.0.2" }
      raft.sh:
        stdout: |
          { "from": "disk", "term": 2, "index": 20, "leader": "", "servers": [
            { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
            { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
            { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
  nomad-3:
    files: { /d/node-id: id-3 }
    services: { nomad: stopped }
    commands:
      server.sh *:
        stdout: |
          { "running": false, "program": "nomad", "data_dir": "/d", "region": "eu",
            "node_id": "id-3", "ip": "10.0.0.3" }
      raft.sh:
        stdout: |
          { "from": "disk", "term": 2, "index": 19, "leader": "", "servers": [
            { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
            { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
            { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }

cases:
  - name: a second voter is started
    expect: { outcome: ok, changed: [ start, canary ], unchanged: [ nomad-3 ] }

  - name: an empty server is stopped first, since it would vote for anybody
    params: { stopped: "nomad-[2:3]" }
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 0, "index": 0, "leader": "", "servers": [
                 ] }
      nomad_servers: { http: { "http://127.0.0.1:4646/v1/agent/join?address=10.0.0.2%3A4648": {} } }
    expect: { outcome: ok, changed: [ hold-back, start ] }

  - name: a silent voter may lead a recovered cluster, and the person says no
    answers: { agree: "no" }
    world:
      nomad-3: { unreachable: true }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: the leader has a later term and lacks its last writes
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 18, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: safe, message: may have writes, changed: [] }

  - name: the leader was elected with a wiped server, so its data is kept
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 25, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-2:
        commands:
          "umask 077*": { files: { "/d.before-{{run.id}}.tar.gz": backup } }
      nomad-3:
        commands:
          server.sh *:
            stdout: |
              { "running": false, "program": "nomad", "data_dir": "/d", "region": "eu",
                "node_id": "id-4", "ip": "10.0.0.3" }
    expect: { outcome: ok, changed: [ backup, start ] }

  - name: it runs
    params: { stopped: nomad-1 }
    expect: { outcome: refused, step: is-stopped, changed: [] }

  - name: it has no data
    world:
      nomad-2: { commands: { raft.sh: { stdout: "{}" }, "cd * wc -l*": { stdout: "0" } } }
    expect: { outcome: refused, step: safe, message: no usable data, changed: [] }

  - name: too few voters have data
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 0, "index": 0, "leader": "", "servers": [
                 ] }
      nomad-3: { unreachable: true }
    expect: { outcome: refused, step: safe, message: nomad/quorum-loss, changed: [] }

  - name: it has gone on alone since a recovery
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 5, "index": 20, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-2:
        commands:
          raft.sh:
            stdout: |
              { "from": "disk", "term": 3, "index": 18, "leader": "", "servers": [
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" } ] }
    expect: { outcome: refused, step: safe, message: may have writes, changed: [] }

  - name: a peers.json waits
    world:
      nomad-2: { files: { /d/raft/peers.json: "[]" } }
    expect: { outcome: refused, step: can-start, message: peers.json, changed: [] }

  - name: its disk is full
    world:
      nomad-2:
        commands:
          obstacle.sh *: { stdout: '{ "cause": "disk_full", "why": "x", "disk_full": true }' }
    expect: { outcome: refused, step: can-start, message: is full, changed: [] }
