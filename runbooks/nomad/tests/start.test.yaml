test: nomad/start
inventory: { "nomad-[1:3]": { groups: [nomad_servers], address: "10.0.0.{{n}}" } }
params: { stopped: nomad-2 }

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
    services: { nomad: stopped }
    commands:
      raft.sh: { stdout: "{}" }
    facts:
      settings *:
        launch: { running: false, supervisor: systemd, program: nomad }
        values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
      raft_log *: { term: 2, index: 19, servers: *servers }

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

  - name: a silent voter may have the last writes, and the person says no
    answers: { agree: "yes", accept-silent: "no" }
    world:
      nomad-3: { unreachable: true }
    expect: { outcome: refused, step: accept-silent, changed: [] }

  - name: a server that runs is backed up before a later term overrules it
    params: { stopped: "nomad-[2:3]" }
    world:
      nomad_servers: { http: { "http://127.0.0.1:4646/v1/agent/join?address=10.0.0.2%3A4648": {} } }
      nomad-1: { commands: { "*refloat-copy.json*": { files: &backup { "/d.before-{{run.id}}/raft": backup } } } }
      "nomad-[2:3]": { facts: { raft_log *: { term: 3, index: 40, servers: *servers } } }
    expect: { outcome: ok, files: { nomad-1: *backup } }

  - name: the leader has a later term and lacks its last writes, and the person says no
    answers: { accept-loss: "no" }
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 18, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: refused, step: accept-loss, changed: [] }

  - name: the leader was elected with a wiped server, so its data is kept
    world:
      nomad-1:
        facts: { raft_log *: { term: 3, index: 25, servers: *servers } }
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 25, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-2:
        commands:
          "*refloat-copy.json*": { files: { "/d.before-{{run.id}}/raft": backup } }
      nomad-3:
        files: { /d/node-id: id-4 }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
    expect: { outcome: ok, changed: [ backup, start ] }

  - name: its log shrinks before the start
    world:
      nomad-2:
        facts: { raft_log *: { term: 2, index: 20, terms: [ { term: 2, index: 1 } ], servers: *servers } }
        after: { follow: { facts: { raft_log *: { term: 2, index: 9, servers: *servers } } } }
    expect: { outcome: refused, step: not-shrunk, changed: [] }

  - name: an older copy has won the election
    world: { nomad_servers: { after: { canary: { facts: { raft_log *: { term: 3, index: 30, terms: [ { term: 3, index: 18 } ] } } } } } }
    expect: { outcome: failed, step: has-newest, message: up to index 20 }

  - name: it runs
    params: { stopped: nomad-1 }
    expect: { outcome: refused, step: is-stopped, changed: [] }

  - name: it has no data
    world:
      nomad-2: { facts: { raft_log *: { index: 0 } } }
    expect: { outcome: refused, step: cluster-safe, message: no usable data, changed: [] }

  - name: too few voters have data
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 0, "index": 0, "leader": "", "servers": [
                 ] }
      nomad-3: { unreachable: true }
    expect: { outcome: refused, step: cluster-safe, message: nomad/quorum-loss, changed: [] }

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
          raft.sh: { stdout: "{}" }
        facts:
          raft_log *: { term: 3, index: 18, servers: [ { voter: true, id: id-2, address: "10.0.0.2:4647" } ] }
    expect: { outcome: refused, step: cluster-safe, message: may have writes, changed: [] }

  - name: a peers.json waits
    world:
      nomad-2: { files: { /d/raft/peers.json: "[]" } }
    expect: { outcome: refused, step: before-safe, message: peers.json, changed: [] }

  - name: its disk is full
    world:
      nomad-2:
        facts:
          volume *: { free_bytes: 0 }
    expect: { outcome: refused, step: before-safe, message: is full, changed: [] }

  - name: its user cannot read its files
    world:
      nomad-2: { facts: { volume *: { denied: /d/raft/raft.db } } }
    expect: { outcome: refused, step: before-safe, message: cannot use its files, changed: [] }

  - name: a log that cannot be read may be empty, and would start a cluster of its own
    world:
      nomad-2:
        facts:
          settings *: { launch: { supervisor: systemd }, values: { server: true, server_dir: /d, region: eu, expect: "1" } }
          raft_log *: { error: an unknown format }
    expect: { outcome: refused, step: before-safe, message: bootstrap_expect, changed: [] }

  - name: two servers are older than the third, so one of them starts after the election
    params: { stopped: "nomad-[2:3]" }
    world:
      nomad-2: { facts: { raft_log *: { term: 2, index: 19, servers: *servers } } }
      nomad-3: { after: { start-later: { http: { "http://127.0.0.1:4646/v1/status/leader?stale": { json: "10.0.0.1:4647" } } } } }
    expect: { outcome: ok, changed: [ start, start-later ] }

  - name: the second older server stays down while no leader commits
    params: { stopped: "nomad-[2:3]" }
    world:
      nomad_servers: { http: { "http://127.0.0.1:4646/v1/status/leader": { status: 500 } } }
      nomad-2: { facts: { raft_log *: { term: 2, index: 19, servers: *servers } } }
    expect: { outcome: failed, step: commits, unchanged: [ nomad-3 ] }

  - name: a log that cannot be read is asked for while the others are stopped
    world:
      nomad_servers: { http: { "http://127.0.0.1:4646/v1/agent/join?address=10.0.0.2%3A4648": {} } }
      nomad-2:
        facts: &unknown { raft_log *: { error: an unknown format } }
        after: &tells
          wake:
            commands:
              raft.sh:
                stdout: |
                  { "from": "api", "term": 2, "index": 30, "leader": "", "servers": [
                    { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                    { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                    { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: ok, changed: [ pause, wake, sleep, start ], skipped: [ accept-loss ] }

  - name: a lone copy that was asked stays running for the next diagnosis
    world:
      nomad-2: { facts: *unknown, after: *tells }
      nomad-1: { unreachable: true }
      nomad-3: { unreachable: true }
    expect: { outcome: handed-over, step: give-up, changed: [ wake, sleep, keep-running ] }

  - name: the server does not tell its last entry, and all is as before
    world:
      nomad-2: { facts: *unknown }
    expect: { outcome: failed, step: told, undone: [ wake, pause ] }

  - name: with ACLs it cannot be asked, so the start may lose writes
    answers: { accept-loss: "no" }
    world:
      nomad-2:
        facts:
          settings *:
            launch: { supervisor: systemd }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2", acls: true }
          raft_log *: { error: an unknown format }
    expect: { outcome: refused, step: accept-loss, changed: [] }

  - name: its last start failed, and the person has mended the cause
    world:
      nomad-2:
        commands: { unchanged.sh *: { stdout: "61" } }
        facts: { last_exit *: { failed: true, age_seconds: 60, reason: address already in use } }
    expect: { outcome: ok, changed: [ start ] }

  - name: the leader has removed it meanwhile
    world:
      "nomad-[1:3]":
        commands: { "*refloat-copy.json*": { files: { "/d.before-{{run.id}}/raft": backup } } }
      nomad-1:
        facts: { raft_log *: { term: 2, index: 25, servers: *servers } }
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 25, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": false, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: ok, changed: [ backup, start-removed ] }

  - name: a server that an abandoned fence has disabled starts at boot again
    world: { nomad-2: { services: { nomad: disabled } } }
    expect: { outcome: ok, changed: [ enable ] }
