test: nomad/rejoin
inventory: { "nomad-[1:3]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }
params: { returning: nomad-3 }
answers: { agree: "yes" }

world:
  nomad_servers:
    files: { /d/raft/raft.db: x, /d/raft/peers.info: x, /d/keystore/key: kept }
    services: { nomad: running }
    commands:
      "*tar -C*": { stdout: "/d.before-{{run.id}}.tar.gz", files: { "/d.before-{{run.id}}.tar.gz": packed } }
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "10.0.0.1:4647", "servers": [
            { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
            { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
            { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      reach.sh *: { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      agents.sh: { stdout: "[]" }
      du -sk *: { stdout: "64" }
      sync -f *: {}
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
      http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648: {}
      http://127.0.0.1:4646/v1/var/refloat/canary: {}
      http://127.0.0.1:4646/v1/operator/raft/peer?id=id-3: {}
      http://127.0.0.1:4646/v1/var/refloat/canary?stale: { json: { Items: { run: "{{run.id}}" } } }
      http://127.0.0.1:4646/v1/operator/raft/configuration: &voters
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
    services: { nomad: stopped }
    commands:
      raft.sh: { stdout: "{}" }
    facts:
      settings *:
        launch: { running: false, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
      raft_log *: { term: 2, index: 15, servers: *servers }

cases:
  - name: a server keeps its data
    expect:
      outcome: ok
      changed: [ start, joined, sync-members ]
      skipped: [ keep-quorum ]
      files: { nomad-3: { /d/raft/raft.db: x } }

  - name: damaged data is moved aside, and the server leaves Raft before it starts
    params: { discard_data: true }
    world:
      nomad-3:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          raft_log *: { damage: raft.db is not a database }
      nomad-1:
        after:
          forget:
            http:
              http://127.0.0.1:4646/v1/operator/raft/configuration:
                json:
                  Servers:
                    - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
                    - { ID: id-2, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: false }
    expect:
      outcome: ok
      changed: [ move, forget, start ]
      files: { nomad-3: { "/d/raft.failed-{{run.id}}/raft.db": x, /d/keystore/key: kept } }

  - name: the quorum rests on a wiped server, so the voter that is down leaves first
    params: { returning: nomad-2 }
    world:
      nomad-3: { unreachable: true }
      nomad-2:
        files: { /d/node-id: id-4 }
        http:
          http://127.0.0.1:4646/v1/operator/raft/configuration:
            json: { Servers: [ { ID: id-4, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: true } ] }
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
      nomad-1:
        after:
          keep-quorum:
            http:
              http://127.0.0.1:4646/v1/operator/raft/configuration:
                json:
                  Servers:
                    - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
                    - { ID: id-2, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: false }
    expect: { outcome: ok, changed: [ keep-quorum ] }

  - name: the leader stops answering after the start
    world:
      nomad-1:
        after:
          start: { http: { "http://127.0.0.1:4646/v1/status/leader?stale": { status: 500 } } }
    expect: { outcome: failed, step: follows }

  - name: damaged data needs the param
    world:
      nomad-3:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          raft_log *: { damage: raft.db is not a database }
    expect: { outcome: refused, step: cluster-safe, changed: [] }

  - name: its log is later than the leader's
    world:
      nomad-3:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          raft_log *: { term: 2, index: 30, servers: *servers }
    expect: { outcome: refused, step: cluster-safe, changed: [] }

  - name: there is no leader
    world:
      "nomad-[1:2]":
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: cluster-safe, changed: [] }

  - name: ACLs are on, and there is no token
    world:
      nomad-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", acls: true }
    expect: { outcome: refused, step: cluster-safe, message: ACLs are on, changed: [] }

  - name: it is in the cluster
    params: { returning: nomad-2 }
    expect: { outcome: refused, step: is-outside, changed: [] }

  - name: empty, it would start a cluster of its own
    world:
      nomad-3:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3", expect: "1" }
          raft_log *: { term: 0, index: 0, servers: [] }
    expect: { outcome: refused, step: cluster-safe, message: bootstrap_expect, changed: [] }

  - name: it is cut off
    world:
      nomad-3:
        commands:
          reach.sh *: { stdout: '{ "silent": [ "10.0.0.1:4647" ], "not_down": [] }' }
    expect: { outcome: refused, step: cluster-safe, message: do not reach each other, changed: [] }

  - name: it gets no vote
    world:
      nomad-3:
        http:
          http://127.0.0.1:4646/v1/operator/raft/configuration:
            json:
              Servers:
                - { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true }
                - { ID: id-2, Node: nomad-2, Address: "10.0.0.2:4647", Voter: true, Leader: false }
    expect: { outcome: failed, step: member }

  - name: it knows no token and refuses the join, so the leader joins it
    params: { token: management }
    world:
      nomad-1:
        commands: { "*server join 10.0.0.3:4648*": {} }
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", acls: true }
      nomad-3: { http: { "http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648": { status: 403 } } }
    expect: { outcome: ok, changed: [ invite ] }

  - name: data with which Nomad does not start is moved aside on request
    params: { discard_data: true }
    world:
      nomad-3:
        commands: { unchanged.sh *: { stdout: "61" } }
        facts: { last_exit *: { failed: true, age_seconds: 60, reason: "panic: log not found" } }
      nomad-1:
        after:
          forget:
            http:
              http://127.0.0.1:4646/v1/operator/raft/configuration:
                json: { Servers: [ { ID: id-1, Node: nomad-1, Address: "10.0.0.1:4647", Voter: true, Leader: true } ] }
    expect: { outcome: ok, changed: [ move, start ] }

  - name: it may have writes of an earlier term, and the person says no
    answers: { agree: "no" }
    world:
      nomad-3: { facts: &doubtful { raft_log *: { term: 1, index: 25, servers: *servers } } }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: it may have writes of an earlier term, and is backed up
    world:
      nomad-3: { facts: *doubtful, commands: { "*refloat-copy.json*": { files: { "/d.before-{{run.id}}/raft": backup } } } }
    expect: { outcome: ok, changed: [ backup, start ], files: { nomad-3: { /d/raft/raft.db: x } } }
