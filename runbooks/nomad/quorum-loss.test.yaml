test: nomad/quorum-loss
inventory: { "nomad-[1:3]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }
params: { lost: "nomad-[2:3]" }
answers: { agree: eu }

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
      http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648: {}
      http://127.0.0.1:4646/v1/var/refloat/canary: {}
      http://127.0.0.1:4646/v1/var/refloat/canary?stale: { json: { Items: { run: "{{run.id}}" } } }
      http://127.0.0.1:4646/v1/operator/raft/configuration: &voters
        json:
          Servers:
            - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
  nomad-1:
    files: { /d/node-id: id-1 }
    commands:
      server.sh *:
        stdout: |
          { "running": true, "program": "nomad", "data_dir": "/d", "region": "eu",
            "node_id": "id-1", "ip": "10.0.0.1" }
      "umask 077*": { files: { "/d.before-{{run.id}}.tar.gz": backup } }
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
    unreachable: true
    commands:
      server.sh *:
        stdout: |
          { "running": true, "program": "nomad", "data_dir": "/d", "region": "eu",
            "node_id": "id-3", "ip": "10.0.0.3" }

cases:
  - name: one lost server is fenced now and one later, and the keystore stays
    world:
      nomad-1: { after: &read { start: { files: { /d/raft/peers.json: null } } } }
    expect:
      outcome: ok
      changed: [ fence-service, fence-data, backup, peers, start, canary ]
      duties: [ nomad-3/fence ]
      files: { nomad-2: { /d/keystore/key: kept, /d/raft/raft.db: null }, nomad-1: { /d/keystore/key: kept } }

  - name: there is a leader
    world:
      nomad-1: { http: { "http://127.0.0.1:4646/v1/status/leader?stale": { json: "10.0.0.1:4647" } } }
    expect: { outcome: refused, step: lost-quorum, changed: [] }

  - name: the survivors are a majority
    params: { lost: nomad-3 }
    expect: { outcome: refused, step: minority, message: nomad/start, changed: [] }

  - name: a lost server has newer data
    world:
      nomad-2:
        commands:
          raft.sh:
            stdout: |
              { "from": "disk", "term": 2, "index": 21, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: keeps-newest, message: stopped=nomad-2, changed: [] }

  - name: damaged data may be newer
    world:
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
          obstacle.sh *: { stdout: '{ "cause": "damaged", "why": "x", "disk_full": false }' }
    expect: { outcome: refused, step: keeps-newest, changed: [] }

  - name: the survivor has no data
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 0, "index": 0, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: safe, message: no usable data, changed: [] }

  - name: Nomad would delete peers.json unread
    world:
      nomad-1: { files: { /d/raft/peers.info: null } }
    expect: { outcome: refused, step: safe, message: peers.info, changed: [] }

  - name: a client runs beside the server
    world:
      nomad-1:
        commands:
          agents.sh: { stdout: "[7, 8]" }
    expect: { outcome: refused, step: safe, message: second Nomad agent, changed: [] }

  - name: a lost server runs and does not say whether it leads
    world:
      nomad-2:
        commands:
          server.sh *:
            stdout: |
              { "running": true, "program": "nomad", "data_dir": "/d", "region": "eu",
                "node_id": "id-2", "ip": "10.0.0.2" }
          "timeout 15 *": { stdout: "null" }
    expect: { outcome: refused, step: safe, message: does not say, changed: [] }

  - name: a lost server answers and cannot be fenced
    world:
      nomad-3: { unreachable: false, ports: { 22: refused, 4647: open } }
    expect: { outcome: refused, step: lost-answers, changed: [] }

  - name: a container runs Nomad
    world:
      nomad-2:
        commands:
          server.sh *: { stdout: '{ "running": false, "in_charge": "a container" }' }
    expect: { outcome: refused, step: in-charge, message: a container, changed: [] }

  - name: ACLs are on, and there is no token
    world:
      nomad-1:
        commands:
          server.sh *:
            stdout: |
              { "running": true, "program": "nomad", "data_dir": "/d", "region": "eu",
                "node_id": "id-1", "ip": "10.0.0.1", "acls": true }
    expect: { outcome: refused, step: may-write, message: ACLs are on, changed: [] }

  - name: no server knows the token
    params: { token: of-another-cluster }
    world:
      nomad-1:
        commands:
          server.sh *:
            stdout: |
              { "running": true, "program": "nomad", "data_dir": "/d", "region": "eu",
                "node_id": "id-1", "ip": "10.0.0.1", "acls": true }
      nomad_servers:
        commands:
          "* printenv *": { exit: 1 }
    expect: { outcome: refused, step: may-write, message: no reachable server knows, changed: [] }

  - name: Nomad does not read peers.json, and all is as before
    expect: { outcome: failed, step: taken-in, undone: [ peers, stop ] }

  - name: the write is not read back
    world:
      nomad-1:
        after: *read
        http: { "http://127.0.0.1:4646/v1/var/refloat/canary?stale": { json: { Items: { run: earlier } } } }
    expect: { outcome: failed, step: read-back }
