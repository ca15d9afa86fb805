test: nomad/quorum-loss
inventory: { "nomad-[1:3]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }
params: { lost: "nomad-[2:3]" }
answers: { agree: eu }

world:
  nomad_servers:
    files: { /d/raft/raft.db: x, /d/raft/peers.info: x, /d/keystore/key: kept }
    services: { nomad: running }
    commands:
      "*tar -C*": { stdout: "/d.before-{{run.id}}.tar.gz", files: { "/d.before-{{run.id}}.tar.gz": packed } }
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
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
      http://127.0.0.1:4646/v1/status/leader?stale: { json: "" }
      http://127.0.0.1:4646/v1/status/leader: { json: "10.0.0.1:4647" }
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
      "*refloat-copy.json*": { files: { "/d.before-{{run.id}}/raft": backup } }
    facts:
      settings *:
        launch: { running: true, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1" }
  nomad-2:
    files: { /d/node-id: id-2 }
    services: { nomad: stopped }
    commands:
      raft.sh: { stdout: "{}" }
    facts:
      settings *:
        launch: { running: false, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
      raft_log *: { term: 2, index: 20, servers: *servers }
  nomad-3:
    files: { /d/node-id: id-3 }
    unreachable: true
    facts:
      settings *:
        launch: { running: true, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }

cases:
  - name: one lost server is fenced now and one later, and the keystore stays
    world:
      nomad-1: { after: &read { start: { files: { /d/raft/peers.json: null } } } }
    expect:
      outcome: ok
      changed: [ fence-service, fence-data, last-entry, backup, peers, start, canary ]
      duties: [ nomad-3/fence ]
      files: { nomad-2: { /d/keystore/key: kept, /d/raft/raft.db: null }, nomad-1: { /d/keystore/key: kept } }

  - name: there is a leader
    world:
      nomad-1: { http: { "http://127.0.0.1:4646/v1/status/leader?stale": { json: "10.0.0.1:4647" } } }
    expect: { outcome: refused, step: lost-quorum, changed: [] }

  - name: the survivors are a majority
    params: { lost: nomad-3 }
    expect: { outcome: refused, step: lost-quorum, message: nomad/start, changed: [] }

  - name: a lost server has newer data
    world:
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          raft_log *: { term: 2, index: 21, servers: *servers }
    expect: { outcome: refused, step: cluster-safe, message: stopped=nomad-2, changed: [] }

  - name: damaged data may be newer
    world:
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          raft_log *: { damage: raft.db is not a database }
    expect: { outcome: refused, step: cluster-safe, changed: [] }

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
    expect: { outcome: refused, step: cluster-safe, message: no usable data, changed: [] }

  - name: Nomad would delete peers.json unread
    world:
      nomad-1: { files: { /d/raft/peers.info: null } }
    expect: { outcome: refused, step: cluster-safe, message: peers.info, changed: [] }

  - name: the volume of a lost server is not mounted
    world:
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
          raft_log *: { unmounted: /d }
    expect: { outcome: refused, step: cluster-safe, changed: [] }

  - name: a lost server runs and does not say whether it leads
    world:
      nomad-2:
        http: { "http://127.0.0.1:4646/v1/status/leader?stale": { json: null } }
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
    expect: { outcome: refused, step: cluster-safe, message: does not say, changed: [] }

  - name: a lost server answers and cannot be fenced
    world:
      nomad-3: { unreachable: false, ports: { 22: refused, 4647: open } }
    expect: { outcome: refused, step: lost-answers, changed: [] }

  - name: a container runs Nomad
    world:
      nomad-2:
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, container: docker }
            error: its service starts a container that does not run
    expect: { outcome: refused, step: cluster-safe, message: a container, changed: [] }

  - name: without a token it gets a leader, and then asks for one
    world:
      nomad-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", acls: true }
        after: { start: { files: { /d/raft/peers.json: null } } }
        http: { "http://127.0.0.1:4646/v1/operator/raft/configuration": { status: 403 } }
    expect: { outcome: failed, step: token, changed: [ start ] }

  - name: no server knows the token
    params: { token: of-another-cluster }
    world:
      nomad-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", acls: true }
      nomad_servers:
        commands:
          token.sh *: { exit: 1 }
    expect: { outcome: refused, step: cluster-safe, message: no reachable server knows, changed: [] }

  - name: Nomad does not read peers.json, and is left running
    expect: { outcome: failed, step: taken-in, undone: [] }

  - name: the write is not read back
    world:
      nomad-1:
        after: *read
        http: { "http://127.0.0.1:4646/v1/var/refloat/canary?stale": { json: { Items: { run: earlier } } } }
    expect: { outcome: failed, step: read-back }

  - name: Nomad refuses a join without a token
    world:
      nomad-1:
        after: *read
        http: { "http://127.0.0.1:4646/v1/agent/join?address=10.0.0.1%3A4648": { status: 403 } }
    expect: { outcome: ok }

  - name: the log of a lost server cannot be read
    world:
      nomad-2: { facts: { raft_log *: { error: an unknown format } } }
    expect: { outcome: refused, step: cluster-safe, changed: [] }

  - name: the survivor would not start again with its settings
    world:
      nomad-1:
        facts:
          settings *:
            error: typo.hcl, line 1
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1" }
    expect: { outcome: refused, step: cluster-safe, message: may not start again, changed: [] }

  - name: a client in the group is not fenced
    world:
      nomad-2:
        facts:
          settings *: { launch: { supervisor: systemd, program: nomad }, values: { client: true, data_dir: /c } }
          raft_log *: { index: 0 }
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: cluster-safe, message: "servers=nomad-1:nomad-3", changed: [] }

  - name: a survivor has lost writes since an earlier recovery
    world:
      nomad-1: { files: { /d.last-entry.json: '{ "term": 9, "index": 9000 }' } }
    expect: { outcome: refused, step: cluster-safe, message: refloat diagnose, changed: [] }

  - name: the note of an earlier recovery is empty
    world: { nomad-1: { files: { /d.last-entry.json: "" } } }
    expect: { outcome: refused, step: cluster-safe, message: refloat diagnose, changed: [] }

  - name: a server that an abandoned fence has disabled starts at boot again
    world: { nomad-1: { services: { nomad: disabled }, after: *read } }
    expect: { outcome: ok, changed: [ enable ] }
