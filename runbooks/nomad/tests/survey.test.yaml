test: nomad/survey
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

cases:
  - name: all is well
    expect: { outcome: ok, outputs: { state: healthy } }

  - name: a voter is stopped
    world:
      nomad-3:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
          raft_log *: { term: 2, index: 15, servers: *servers }
    expect: { outcome: ok, outputs: { state: degraded, to_start: [ nomad-3 ] } }

  - name: a follower refuses its clients
    world:
      nomad-3: { http: { "http://127.0.0.1:4646/v1/status/leader": { status: 500, body: No cluster leader } } }
    expect: { outcome: ok, outputs: { state: degraded, returning: [ nomad-3 ] } }

  - name: a disk is full
    world:
      nomad-3:
        facts:
          volume *: { free_bytes: 0 }
    expect: { outcome: ok, outputs: { state: degraded, causes: { disk_full: "*nomad-3*" } } }

  - name: most disks are full, and have stored every entry so far
    world:
      "nomad-[2:3]":
        facts:
          volume *: { free_bytes: 0 }
    expect: { outcome: ok, outputs: { state: unknown, returning: [] } }

  - name: a server is silent
    world:
      nomad-3: { unreachable: true }
    expect: { outcome: ok, outputs: { state: degraded, removable: [ nomad-3 ] } }

  - name: a stopped server has a later log than the leader
    world:
      nomad-3:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
          raft_log *: { term: 2, index: 30, servers: *servers }
    expect: { outcome: ok, outputs: { to_start: [], causes: { newer_data: "nomad-3 *" } } }

  - name: two sides lead
    world:
      nomad-3:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.0.0.3:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
    expect: { outcome: ok, outputs: { state: outage, causes: { two_leaders: "Both *" } } }

  - name: the leader refuses the token
    params: { token: of-another-cluster }
    world:
      nomad-1:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: true, pid: 7, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", acls: true }
          raft_log *: { term: 2, index: 20, servers: *servers }
    expect: { outcome: ok, outputs: { state: unknown, causes: { token: "*refuses*" } } }

  - name: a majority has its data
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
          raft_log *: { term: 2, index: 15, servers: *servers }
      nomad-3: { unreachable: true }
    expect: { outcome: ok, outputs: { state: outage, to_start: [ nomad-2 ], force: false } }

  - name: one copy is left
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      "nomad-[2:3]": { unreachable: true }
    expect: { outcome: ok, outputs: { force: true, survivors: [ nomad-1 ], lost: [ nomad-2, nomad-3 ] } }

  - name: the newest copy survives, also if it is stopped and has moved
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.9" }
          raft_log *: { term: 2, index: 21, servers: *servers }
      nomad-3: { unreachable: true }
    expect: { outcome: ok, outputs: { force: true, survivors: [ nomad-2 ] } }

  - name: a silent server whose Nomad answers is not given up
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
          reach.sh *: { stdout: '{ "silent": [], "not_down": [ "10.0.0.3:4647" ] }' }
      "nomad-[2:3]": { unreachable: true }
    expect: { outcome: ok, outputs: { force: false } }

  - name: a copy that cannot be read is not given up
    world:
      nomad-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": true, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-2:
        commands:
          raft.sh: { stdout: "{}" }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd, program: nomad }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.2" }
          raft_log *: { error: "raft.db: input/output error" }
      nomad-3: { unreachable: true }
    expect: { outcome: ok, outputs: { force: false, to_start: [ nomad-2 ] } }

  - name: the log of a stopped server is a write-ahead log
    world:
      nomad-3:
        commands: &quiet { raft.sh: { stdout: "{}" }, unchanged.sh *: { stdout: "61" } }
        facts:
          settings *: &stopped
            launch: { running: false, supervisor: systemd, user: nomad }
            values: &values { server: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
          raft_log *: { store: wal, term: 2, index: 30, servers: *servers }
    expect: { outcome: ok, outputs: { causes: { newer_data: "nomad-3 *" } } }

  - name: a log that cannot be read is named with its error, and is not replaced
    world:
      nomad-3: { commands: *quiet, facts: { settings *: *stopped, raft_log *: { error: an unknown format } } }
    expect: { outcome: ok, outputs: { useless: [], damaged: [], causes: { unread: "*nomad-3*an unknown format*" } } }

  - name: no log can be read, and no backup is advised
    world:
      "nomad-[1:2]": { unreachable: true }
      nomad-3: { commands: *quiet, facts: { settings *: *stopped, raft_log *: { error: permission denied } } }
    expect: { outcome: ok, outputs: { force: false, causes: { no_data: "", unread: "*permission denied*" } } }

  - name: a volume is not mounted
    world:
      "nomad-[1:2]": { unreachable: true }
      nomad-3: { commands: *quiet, facts: { settings *: *stopped, raft_log *: { unmounted: /d } } }
    expect: { outcome: ok, outputs: { force: false, to_start: [], causes: { no_data: "", not_mounted: "*nomad-3*" } } }

  - name: a snapshot that root owns is no damage
    world:
      nomad-3:
        commands: *quiet
        facts:
          settings *: *stopped
          volume *: { denied: /d/raft/snapshots/2-9-1 }
          last_exit *: { failed: true, age_seconds: 60, reason: failed to load any existing snapshots }
    expect:
      outcome: ok
      outputs: { useless: [], to_start: [], causes: { file_access: "*nomad cannot read /d/raft/snapshots/2-9-1*" } }

  - name: the last start failed
    world:
      nomad-3:
        commands: *quiet
        facts: &failed
          settings *: *stopped
          last_exit *: { failed: true, age_seconds: 60, reason: Invalid encryption key }
    expect: { outcome: ok, outputs: { to_start: [], useless: [], causes: { crash: "*nomad-3*" } } }

  - name: its files have changed since the last start failed
    world:
      nomad-3: { commands: { raft.sh: { stdout: "{}" }, unchanged.sh *: { stdout: "5" } }, facts: *failed }
    expect: { outcome: ok, outputs: { to_start: [ nomad-3 ], causes: { crash: "" } } }

  - name: the disk has room again since the last start failed
    world:
      nomad-3:
        commands: *quiet
        facts: { settings *: *stopped, last_exit *: { failed: true, age_seconds: 60, reason: no space left on device } }
    expect: { outcome: ok, outputs: { to_start: [ nomad-3 ], causes: { crash: "" } } }

  - name: the data with which the last start failed was moved aside
    world:
      nomad-3:
        commands: *quiet
        facts:
          settings *: *stopped
          raft_log *: { index: 0 }
          last_exit *: { failed: true, age_seconds: 60, reason: "Failed to start Raft: invalid database" }
    expect: { outcome: ok, outputs: { returning: [ nomad-3 ], causes: { crash: "" } } }

  - name: the settings cannot be read
    world:
      nomad-3:
        commands: *quiet
        facts:
          settings *: { error: "server.hcl: permission denied", launch: { running: false, supervisor: systemd } }
          raft_log *: { index: 0 }
    expect:
      outcome: ok
      outputs: { returning: [], to_start: [], causes: { not_installed: "", settings: "*server.hcl: permission denied*" } }

  - name: a server with an expired certificate runs
    params: { servers: nomad-3 }
    world:
      nomad-3:
        http: &mute { "http://127.0.0.1:4646/v1/status/leader?stale": { unasked: bad certificate } }
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, gossip: "10.0.0.3", https_on: [ "true" ], cert: /c.pem }
          certificate *: { expired: true, not_after: "2026-01-01T00:00:00Z" }
    expect:
      outcome: ok
      outputs:
        causes: { certificate_expired: "*nomad-3*" }
        hosts: [ { running: true, why: "/c.pem expired at 2026-01-01T00:00:00Z" } ]

  - name: all certificates have expired, so no client is served
    world:
      nomad_servers: { http: *mute, facts: { certificate *: { expired: true, not_after: "2026-01-01T00:00:00Z" } } }
      nomad-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, gossip: "10.0.0.1", https_on: [ "true" ], cert: /c.pem }
      nomad-2:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, gossip: "10.0.0.2", https_on: [ "true" ], cert: /c.pem }
      nomad-3:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, gossip: "10.0.0.3", https_on: [ "true" ], cert: /c.pem }
    expect:
      outcome: ok
      outputs: { state: outage, to_start: [], hosts: [ { running: true }, { running: true }, { running: true } ] }

  - name: the disk of the leader hangs
    world:
      nomad-1: { commands: { blocked.sh *: { stdout: "true" } } }
    expect: { outcome: ok, outputs: { state: outage, returning: [], causes: { requests_hang: "*nomad-3*" } } }

  - name: the disk of a follower hangs
    world:
      nomad-3: { commands: { blocked.sh *: { stdout: "true" } } }
    expect: { outcome: ok, outputs: { state: degraded, returning: [], causes: { requests_hang: "Requests to nomad-3 *" } } }

  - name: the keyring cannot be decrypted
    world:
      nomad_servers: &locked
        http: { "http://127.0.0.1:4646/.well-known/jwks.json": { status: 500, body: root key not found } }
    expect:
      outcome: ok
      outputs: { state: outage, returning: [], waits_for: [], causes: { requests_fail: "*keyring*", waits_for: "" } }

  - name: the Vault that wraps the keyring is sealed
    world:
      nomad_servers: *locked
      nomad-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, server_dir: /d, region: eu, gossip: "10.0.0.1", keyrings: [ { label: transit } ] }
    expect: { outcome: ok, outputs: { state: outage, waits_for: [ vault/survey ], causes: { waits_for: "*Vault*" } } }

  - name: only the port for gossip is dropped
    world:
      nomad-3:
        http: { "http://127.0.0.1:4646/v1/status/leader": { status: 500, body: No cluster leader } }
        commands:
          reach.sh *: { stdout: '{ "silent": [ "10.0.0.1:4648", "10.0.0.2:4648" ], "not_down": [] }' }
    expect: { outcome: ok, outputs: { state: degraded, returning: [], causes: { partition: "nomad-3 *4648*" } } }

  - name: a client in the group is no fault
    inventory: &four { nomad-4: { groups: [nomad_servers], address: 10.0.0.4 } }
    world:
      nomad-4: &client
        commands: *quiet
        facts:
          settings *: { launch: { supervisor: systemd, program: nomad }, values: { client: true, data_dir: /c } }
          raft_log *: { index: 0 }
    expect: { outcome: ok, outputs: { state: healthy } }

  - name: a client in the group does not hide a lost quorum, and is not fenced
    inventory: *four
    world:
      nomad-4: *client
      "nomad-[1:2]": { unreachable: true }
      nomad-3: { commands: *quiet, facts: { settings *: *stopped } }
    expect:
      outcome: ok
      outputs: { force: true, lost: [ nomad-1, nomad-2 ], voting: [ nomad-1, nomad-2, nomad-3 ] }

  - name: a server that is meant not to vote has no vote
    world:
      nomad_servers:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.0.0.1:4647", "servers": [
                { "voter": true, "id": "id-1", "address": "10.0.0.1:4647" },
                { "voter": true, "id": "id-2", "address": "10.0.0.2:4647" },
                { "voter": false, "id": "id-3", "address": "10.0.0.3:4647" } ] }
      nomad-3:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { server: true, observer: true, server_dir: /d, region: eu, gossip: "10.0.0.3" }
    expect: { outcome: ok, outputs: { state: healthy, returning: [] } }

  - name: a start that may lose writes says so
    world:
      nomad-3: { commands: *quiet, facts: { settings *: *stopped, raft_log *: { term: 1, index: 25, servers: *servers } } }
    expect: { outcome: ok, outputs: { to_start: [ nomad-3 ], start_loses: "*nomad-3*" } }

  - name: the disks of both followers hang
    world:
      "nomad-[2:3]": { commands: { blocked.sh *: { stdout: "true" } } }
    expect: { outcome: ok, outputs: { state: outage, force: false } }

  - name: a firewall drops the port of the API
    world:
      nomad_servers: { commands: { reach.sh *: { stdout: '{ "silent": [ "10.0.0.3:4646" ], "not_down": [] }' } } }
    expect: { outcome: ok, outputs: { state: unknown, returning: [], causes: { requests_fail: "*10.0.0.3:4646*" } } }

  - name: a server of another region is left out
    inventory: *four
    world:
      nomad-4:
        files: &us { /d/node-id: id-4 }
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: &us-values { server: true, server_dir: /d, region: us, gossip: "10.0.0.4" }
    expect: { outcome: ok, outputs: { state: healthy, hosts: [ {}, {}, {}, { why: of region us } ] } }

  - name: a server of another region is neither started nor fenced
    inventory: *four
    world:
      nomad-4:
        files: *us
        commands: *quiet
        facts: { settings *: { launch: { supervisor: systemd }, values: *us-values } }
      "nomad-[1:2]": { unreachable: true }
      nomad-3: { commands: *quiet, facts: { settings *: *stopped } }
    expect:
      outcome: ok
      outputs: { to_start: [], lost: [ nomad-1, nomad-2 ], causes: { other_cluster: "nomad-4 *" } }

  - name: no server starts, and the error is named without a leader too
    world:
      nomad_servers:
        commands: { <<: *quiet, unchanged.sh *: { stdout: "900" } }
        facts: { last_exit *: { failed: true, reason: Invalid encryption key, age_seconds: 1 } }
      nomad-3: { facts: { settings *: *stopped } }
    expect: { outcome: ok, outputs: { state: outage, causes: { crash: "*nomad-3*" } } }

  - name: requests that fail are named, also if the keyring is not the reason
    world:
      nomad_servers: { http: { "http://127.0.0.1:4646/v1/status/leader": { status: 500, body: rpc error } } }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_fail: "*nomad-1*" } } }

  - name: the file with the bad setting was deleted since the last start failed
    world:
      nomad-3:
        commands: { raft.sh: { stdout: "{}" }, "unchanged.sh */etc/nomad.d*": { stdout: "5" }, unchanged.sh *: { stdout: "61" } }
        facts: { <<: *failed, settings *: { <<: *stopped, folders: [ /etc/nomad.d ] } }
    expect: { outcome: ok, outputs: { to_start: [ nomad-3 ], causes: { crash: "" } } }

  - name: the volume was mounted since the last start failed
    world:
      nomad-3:
        commands: *quiet
        facts:
          settings *: *stopped
          last_exit *: { failed: true, age_seconds: 60, reason: "mkdir /d: permission denied" }
    expect: { outcome: ok, outputs: { to_start: [ nomad-3 ], causes: { crash: "" } } }

  - name: only Nomad finds the damage, and the leader has the data
    world:
      nomad-3: &spoiled
        commands: *quiet
        facts:
          settings *: *stopped
          last_exit *: { failed: true, age_seconds: 60, reason: "panic: failed to decode request: msgpack decode error" }
    expect: { outcome: ok, outputs: { useless: [ nomad-3 ], to_start: [] } }

  - name: only Nomad finds the damage, and no other copy is left
    world: { "nomad-[1:2]": { unreachable: true }, nomad-3: *spoiled }
    expect: { outcome: ok, outputs: { force: false, causes: { no_data: "*nomad/snapshot-restore*" } } }

  - name: the disks of the others went back in time, and have outgrown a stopped copy
    world:
      "nomad-[1:2]":
        facts: { raft_log *: { terms: [ { term: 1, index: 1 }, { term: 2, index: 10 } ] } }
      nomad-3: { commands: *quiet, facts: { settings *: *stopped, raft_log *: { term: 1, index: 15, servers: *servers } } }
    expect: { outcome: ok, outputs: { to_start: [ nomad-3 ], start_loses: "*nomad-3*" } }

  - name: a loss of power has left the node ID of a new server empty
    world:
      nomad-3:
        files: { /d/node-id: "" }
        commands: *quiet
        facts:
          settings *: *stopped
          raft_log *: { index: 0 }
          last_exit *: { failed: true, age_seconds: 60, reason: uuid string is wrong length }
    expect: { outcome: ok, outputs: { returning: [ nomad-3 ], causes: { crash: "" } } }

  - name: a server answers between two crashes
    world:
      nomad-3:
        facts: { last_exit *: { failed: true, reason: "panic: a bad entry" } }
        commands: { unchanged.sh *: { stdout: "60" } }
    expect: { outputs: { state: degraded, causes: { crash: "*nomad-3*" } } }
