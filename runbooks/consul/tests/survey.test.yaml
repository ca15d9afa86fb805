test: consul/survey
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

world:
  consul_servers:
    files: { /var/lib/consul/raft/raft.db: x }
    services: { consul: running }
    http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { body: "null" } }
    facts: { settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul } } }
    commands:
      consul version: { stdout: Consul v1.8.7 }
      reach.sh *: { stdout: '{ "open": [], "silent": [] }' }
      raft.sh:
        stdout: |
          { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.11:8300", "servers": [
            { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
            { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
            { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
  consul-1: { files: { /var/lib/consul/node-id: id-1 } }
  consul-2: { files: { /var/lib/consul/node-id: id-2 } }
  consul-3: { files: { /var/lib/consul/node-id: id-3 } }

cases:
  - name: all three vote
    mode: check
    expect:
      outputs:
        state: healthy
        summary: "*3 of 3 servers vote. The cluster survives 1 failure."
        hosts: [ { server: consul-1, leader: true, index: 20 }, { leader: false, voter: true }, { running: true } ]

  - name: no server can be reached
    mode: check
    world: { consul_servers: { unreachable: true } }
    expect: { outputs: { state: unknown, force: false, to_start: [] } }

  # with a leader
  - name: a stopped server only needs a start
    world:
      consul-3: &stopped
        services: { consul: stopped }
        facts:
          raft_log *:
            term: 2
            index: 18
            servers:
              - { voter: true, id: id-1, address: "10.66.0.11:8300" }
              - { voter: true, id: id-2, address: "10.66.0.12:8300" }
              - { voter: true, id: id-3, address: "10.66.0.13:8300" }
        commands:
          raft.sh: { stdout: "{}" }
    expect: { outputs: { state: degraded, returning: [ consul-3 ], hosts: [ {}, {}, { running: false, index: 18 } ] } }

  - name: a silent server can be removed
    world: { consul-3: { unreachable: true } }
    expect: { outputs: { state: degraded, removable: [ consul-3 ], causes: { silent: "*loses nothing*" } } }

  - name: a silent server stays while gossip calls it alive
    world:
      consul-1: { http: { "http://127.0.0.1:8500/v1/agent/members": { json: [ { Name: consul-3, Status: 1 } ] } } }
      consul-3: { unreachable: true }
    expect: { outputs: { state: degraded, removable: [] } }

  - name: a follower that refuses its clients is not healthy
    world: { consul-3: &refuses { http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { status: 500 } } } }
    expect: { outputs: { state: degraded, causes: { no_forwarding: "*consul-3*consul join 10.66.0.11:8301*" } } }

  - name: a server that only we cannot reach stays
    world:
      consul-3: { unreachable: true }
      "consul-[1:2]": { commands: { reach.sh *: &three-answers { stdout: '{ "open": [ "10.66.0.13:8300" ], "silent": [] }' } } }
    expect: { outputs: { state: unknown, removable: [], causes: { silent: "*repair SSH*" } } }

  - name: a server without data is added again
    world:
      consul-3: &blank
        files: { /var/lib/consul/raft: null }
        services: { consul: stopped }
        facts: { raft_log *: {} }
        commands: { raft.sh: { stdout: "{}" } }
    expect: { outputs: { one_by_one: [ consul-3 ], returning: [], useless: [] } }

  - name: a crash no longer counts once its data is set aside
    world:
      consul-3:
        <<: *blank
        facts: { raft_log *: {}, last_exit consul: { failed: true, reason: "panic: cannot free page 0 or 1: 0" } }
    expect: { outputs: { one_by_one: [ consul-3 ], causes: { crash: "" } } }

  - name: damaged data is replaced
    world:
      consul-3: &damaged
        services: { consul: stopped }
        facts: { raft_log *: { damage: invalid database } }
        commands:
          raft.sh: { stdout: "{}" }
    expect: { outputs: { useless: [ consul-3 ], returning: [], hosts: [ {}, {}, { why: invalid database } ] } }

  - name: a server that was off for over a week is replaced
    world:
      consul-3: &old
        <<: *stopped
        commands: { raft.sh: { stdout: "{}" }, "seen=*": { stdout: "700000" } }
    expect: { outputs: { useless: [ consul-3 ] } }

  - name: a full disk is never healthy
    world: { consul-3: { facts: { volume *: { free_bytes: 0 } } } }
    expect: { outputs: { state: degraded, causes: { disk_full: "*consul-3*" } } }

  - name: a leader without a majority that can write is an outage
    world:
      consul-2: { facts: { volume *: { free_bytes: 0 } } }
      consul-3: *stopped
    expect: { outputs: { state: outage, summary: "*writes fail*", returning: [ consul-3 ], force: false, causes: { disk_full: "*consul-2*" } } }

  - name: an expired certificate is named
    world:
      consul-3:
        facts:
          settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul, rpc_cert: /etc/a.pem, rpc_ca: /etc/ca.pem } }
          certificate /etc/a.pem: { error: permission denied }
          certificate /etc/ca.pem: { expired: true, not_after: "2026-01-31T12:00:00Z" }
    expect: { outputs: { state: degraded, causes: { certificate_expired: "*consul-3*" }, hosts: [ {}, {}, { why: "/etc/ca.pem expired at 2026*" } ] } }

  - name: servers from before a recovery start one at a time
    world:
      consul-1:
        commands:
          raft.sh: &recovered
            stdout: |
              { "from": "api", "term": 5, "index": 30, "leader": "10.66.0.11:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }
      "consul-[2:3]": *stopped
    expect: { outputs: { one_by_one: [ consul-2, consul-3 ], returning: [] } }

  - name: a server that is ahead of the leader is not started
    world:
      consul-1: { commands: { raft.sh: *recovered } }
      consul-2: { unreachable: true }
      consul-3:
        services: { consul: stopped }
        facts:
          raft_log *:
            term: 6
            index: 25
            servers:
              - { voter: true, id: id-1, address: "10.66.0.11:8300" }
              - { voter: true, id: id-2, address: "10.66.0.12:8300" }
              - { voter: true, id: id-3, address: "10.66.0.13:8300" }
        commands:
          raft.sh: { stdout: "{}" }
    expect: { outputs: { returning: [], one_by_one: [], useless: [], causes: { newer_data: "consul-3 may have writes*" } } }

  - name: a server that was recovered alone is not replaced
    world:
      consul-1: &alone
        services: { consul: stopped }
        facts: { raft_log *: { term: 2, index: 900, servers: [ { voter: true, id: id-1, address: "10.66.0.11:8300" } ] } }
        commands: { raft.sh: { stdout: "{}" } }
      "consul-[2:3]": { commands: { raft.sh: { stdout: '{ "from": "api", "term": 3, "index": 25, "leader": "10.66.0.12:8300", "servers": [ { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" }, { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }' } } }
    expect: { outputs: { returning: [], one_by_one: [], useless: [], causes: { newer_data: "consul-1 *" } } }

  - name: an old server is not started while another one runs behind a firewall
    world:
      consul-1: { commands: { raft.sh: *recovered, reach.sh *: { stdout: '{ "open": [], "silent": [ "10.66.0.13:8300" ] }' } } }
      consul-2: *stopped
      consul-3: { commands: { raft.sh: { stdout: '{ "from": "api", "term": 2, "index": 18, "leader": "", "servers": [] }' } } }
    expect: { outputs: { returning: [], one_by_one: [], causes: { partition: "consul-3 *" } } }

  - name: two sides lead
    world:
      consul-1: { commands: { raft.sh: *recovered } }
      "consul-[2:3]":
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 25, "leader": "10.66.0.12:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
    expect: { outputs: { state: outage, force: false, causes: { two_leaders: "Both *" } } }

  - name: the only server has a new address
    params: { servers: consul-1 }
    world:
      consul-1:
        facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.19" } } }
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.19:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }
    expect: { outputs: { state: degraded, misplaced: true, best: [ consul-1 ] } }

  - name: the only voter has a new address, and the others may still join
    world:
      consul-1:
        facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.19" } } }
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.19:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }
      "consul-[2:3]": { unreachable: true }
    expect: { outputs: { state: degraded, misplaced: false, joining: [] } }

  - name: the only voter has a new address, and another server is about to vote
    params: { servers: consul-1 }
    world:
      consul-1:
        facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.19" } } }
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.19:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": false, "id": "id-2", "address": "10.66.0.12:8300" } ] }
    expect: { outputs: { state: degraded, misplaced: false } }

  - name: voters that the inventory lacks were not asked
    params: { servers: consul-1 }
    world:
      consul-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" } ] }
          reach.sh 3 *: { stdout: '{ "silent": [ "10.66.0.12:8300" ] }' }
    expect: { outputs: { causes: { unasked: "*10.66.0.12:8300*" }, force_loses: "*10.66.0.12:8300*" } }

  # without a leader
  - name: two crashed, and are started
    world:
      consul-1: &waits
        commands:
          raft.sh: &leaderless
            stdout: |
              { "from": "api", "term": 2, "index": 17, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
      "consul-[2:3]": *stopped
    expect: { outputs: { state: outage, to_start: [ consul-2, consul-3 ], force: false } }

  - name: a follower still names a leader that is gone
    world: { consul-1: *stopped, consul-2: *stopped }
    expect: { outputs: { state: outage, to_start: [ consul-1, consul-2 ] } }

  - name: a start without a silent server does not claim to lose nothing
    world: { consul-1: { unreachable: true }, "consul-[2:3]": *stopped }
    expect: { outputs: { to_start: [ consul-2, consul-3 ], start_loses: "writes that only consul-1 may have, if the disks*" } }

  - name: the first two are silent
    world: { "consul-[1:2]": { unreachable: true }, consul-3: *waits }
    expect:
      outputs:
        force: true
        survivors: [ consul-3 ]
        lost: [ consul-1, consul-2 ]
        hosts: [ { reachable: false, index: null }, { voter: true }, { index: 17 } ]

  - name: a survivor has lost writes since an earlier recovery
    world:
      "consul-[1:2]": { unreachable: true }
      consul-3: { <<: *waits, files: { /var/lib/consul.last-entry.json: '{ "term": 2, "index": 18 }' } }
    expect: { outputs: { force: false, causes: { rolled_back: "consul-3 has lost writes*" } } }

  - name: the note of an earlier recovery is torn
    world:
      "consul-[1:2]": { unreachable: true }
      consul-3: { <<: *waits, files: { /var/lib/consul.last-entry.json: '{ "term": 2, "in' } }
    expect: { outputs: { force: false, causes: { unread_note: "*of consul-3 cannot be read*" } } }

  - name: a silent server that still runs is not given up
    world:
      "consul-[2:3]": { unreachable: true }
      consul-1: { commands: { raft.sh: *leaderless, reach.sh *: *three-answers } }
    expect: { outputs: { state: outage, force: false } }

  - name: the only copy is stopped, and the others are damaged and empty
    world: { consul-1: *stopped, consul-2: *damaged, consul-3: *blank }
    expect: { outputs: { force: true, survivors: [ consul-1 ], damaged: [ consul-2 ], discard: true, to_start: [] } }

  - name: of survivors that disagree, the newest stays
    world:
      consul-1: *waits
      consul-2: { unreachable: true }
      consul-3:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 19, "leader": "", "servers": [
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
    expect: { outputs: { force: true, survivors: [ consul-3 ], lost: [ consul-1, consul-2 ] } }

  - name: a server without a vote is no survivor
    world:
      consul-2: { unreachable: true }
      consul-1: &one-of-two
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 19, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": false, "id": "id-3", "address": "10.66.0.13:8300" } ] }
      consul-3: *one-of-two
    expect: { outputs: { force: true, survivors: [ consul-1 ], lost: [ consul-2, consul-3 ] } }

  - name: the inventory no longer has the lost servers
    params: { servers: consul-1 }
    world: { consul-1: *waits }
    expect: { outputs: { force: true, lost: [], gone: [ "10.66.0.12:8300", "10.66.0.13:8300" ] } }

  - name: a copy that cannot be read is not given up
    world:
      consul-1:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 19, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" } ] }
      consul-2: { unreachable: true }
      consul-3: { services: { consul: stopped }, commands: { raft.sh: { stdout: "{}" } } }
    expect: { outputs: { force: false, causes: { unread: "*consul-3*" } } }

  - name: a majority that is cut apart needs a person
    world:
      consul-1: { commands: { raft.sh: *leaderless, reach.sh *: { stdout: '{ "open": [], "silent": [ "10.66.0.12:8300" ] }' } } }
      consul-2: *waits
      consul-3: { unreachable: true }
    expect: { outputs: { state: outage, force: false, to_start: [], causes: { partition: "*do not reach each other*" } } }

  - name: two stopped clusters are not started together
    world:
      consul-1: *alone
      "consul-[2:3]":
        services: { consul: stopped }
        facts:
          raft_log *:
            term: 3
            index: 25
            servers:
              - { voter: true, id: id-1, address: "10.66.0.11:8300" }
              - { voter: true, id: id-2, address: "10.66.0.12:8300" }
              - { voter: true, id: id-3, address: "10.66.0.13:8300" }
        commands:
          raft.sh: { stdout: "{}" }
    expect: { outputs: { to_start: [], force: false, causes: { two_histories: "consul-1 and *" } } }

  - name: damaged data that is the newest is not given up
    world:
      consul-1: *waits
      consul-2: { <<: *damaged, facts: { raft_log *: { damage: x, term: 2, index: 900, servers: [] } }, commands: { raft.sh: { stdout: "{}" } } }
      consul-3: { unreachable: true }
    expect: { outputs: { force: false, causes: { damaged: "*consul-2*" } } }

  - name: a server that cannot start does not hold up two with the same log
    world:
      consul_servers: *stopped
      consul-1: { facts: { last_exit consul: { failed: true, reason: Error parsing } } }
    expect: { outputs: { to_start: [ consul-2, consul-3 ], causes: { crash: "*consul-1*" } } }

  - name: the newest copy has no vote, and starts with the voters
    world:
      consul_servers: *stopped
      consul-3:
        facts:
          raft_log *:
            term: 2
            index: 19
            servers:
              - { voter: true, id: id-1, address: "10.66.0.11:8300" }
              - { voter: true, id: id-2, address: "10.66.0.12:8300" }
        commands: { raft.sh: { stdout: "{}" } }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ], start_loses: "*consul-3*" } }

  - name: a Raft folder without its log is given up by name
    world:
      consul-1: *waits
      consul-2: { files: { /var/lib/consul/raft/raft.db: "" }, services: { consul: stopped }, facts: { raft_log *: { term: 1, index: 5, store: null } }, commands: { raft.sh: { stdout: "{}" } } }
      consul-3: { unreachable: true }
    expect: { outputs: { force: true, damaged: [ consul-2 ] } }

  - name: no server has data
    world: { consul_servers: *blank }
    expect: { outputs: { state: outage, force: false, causes: { no_data: "*consul/snapshot-restore*" } } }

  - name: a wiped server that got the data again votes under its old ID
    world:
      consul_servers:
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 34, "leader": "", "servers": [
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
      consul-1: { unreachable: true }
      consul-2:
        services: { consul: stopped }
        facts:
          raft_log *:
            term: 3
            index: 34
            servers:
              - { voter: true, id: id-2, address: "10.66.0.12:8300" }
              - { voter: true, id: id-3, address: "10.66.0.13:8300" }
        commands:
          raft.sh: { stdout: "{}" }
      consul-3: { files: { /var/lib/consul/node-id: id-new } }
    expect: { outputs: { state: outage, to_start: [ consul-2 ], force: false, gone: [] } }

  # what is not read is not empty
  - name: two volumes are not mounted
    world:
      consul-1: *waits
      "consul-[2:3]":
        <<: *blank
        facts: &unmounted { volume *: { unmounted: /var/lib/consul }, raft_log *: { unmounted: /var/lib/consul } }
    expect: { outputs: { force: false, to_start: [], summary: "*1 can be reached*", causes: { not_mounted: "*consul-2, consul-3*mount /var/lib/consul." } } }

  - name: servers that started without their volumes are not empty
    world:
      consul-1: *waits
      "consul-[2:3]":
        facts: *unmounted
        commands: { raft.sh: { stdout: '{ "from": "api", "term": 0, "index": 0, "leader": "", "servers": [] }' } }
    expect: { outputs: { force: false, causes: { not_mounted: "*consul-2*" }, hosts: [ {}, { index: null }, {} ] } }

  - name: a server without its volume is not added as an empty one
    world: { consul-3: { <<: *blank, facts: *unmounted } }
    expect: { outputs: { one_by_one: [], returning: [], causes: { not_mounted: "*consul-3*" } } }

  - name: logs that cannot be read are asked by the run
    world:
      consul_servers: *stopped
      "consul-[2:3]": { facts: &unknown { raft_log *: { error: input/output error } } }
    expect: { outputs: { force: false, to_start: [ consul-1, consul-2, consul-3 ], start_loses: "*asks you first", causes: { unread: "*consul-2, consul-3*input/output error*" } } }

  - name: an old log that cannot be read is not given up
    world: { consul-3: { <<: *old, facts: *unknown } }
    expect: { outputs: { useless: [], causes: { unread: "*consul-3*" } } }

  - name: a folder is not empty while the settings that name it cannot be read
    world:
      consul-1: *waits
      "consul-[2:3]": { <<: *blank, facts: { raft_log *: {}, settings consul agent: { error: "a.hcl, line 3" } } }
    expect: { outputs: { force: false, causes: { unread: "*may not be its data folder*a.hcl, line 3*" } } }

  - name: a stopped container has data that is not found
    world:
      consul_servers:
        <<: *blank
        commands: { raft.sh: { stdout: "{}" }, consul version: { exit: 127 } }
        facts: { raft_log *: {}, settings consul agent: { error: its files cannot be found, launch: { container: docker } } }
    expect: { outputs: { force: false, causes: { no_data: "", not_installed: "", unread: "*its files cannot be found*" } } }

  - name: servers in containers are healthy without the program on the host
    world:
      consul_servers:
        <<: *stopped
        services: { consul: running }
        commands: { raft.sh: { stdout: "{}" }, consul version: { exit: 127 } }
        http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.11:8300" } }
    expect: { outputs: { state: healthy } }

  # health as clients see it
  - name: a leader whose requests hang is an outage
    world: { consul_servers: &hangs { http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { unasked: timed out } } } }
    expect: { outputs: { state: outage, causes: { requests_hang: "*consul-1*" } } }

  - name: a frozen server does not blind the survey
    world:
      consul-3:
        commands: { raft.sh: { stdout: "{}" } }
        http: { "http://127.0.0.1:8500/v1/agent/self": { unasked: timed out }, "http://127.0.0.1:8500/v1/status/leader": { unasked: timed out } }
    expect: { outputs: { state: degraded, causes: { no_answer: "*consul-3*" } } }

  - name: a leader that refuses requests is an outage
    world: { consul_servers: *refuses }
    expect: { outputs: { state: outage, causes: { requests_fail: "*consul-1*" } } }

  - name: the port of the leader is closed in one direction
    world:
      "consul-[2:3]": { <<: *refuses, commands: { reach.sh *: { stdout: '{ "silent": [ "10.66.0.11:8300" ] }' } } }
    expect: { outputs: { state: degraded, causes: { partition: "consul-2, consul-3 *", no_forwarding: "" } } }

  - name: a request that is forbidden proves nothing
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/catalog/node/refloat?consistent": { status: 403 } } } }
    expect: { outputs: { state: unknown, causes: { not_asked: "*consul-1*" } } }

  # members come from the cluster
  - name: a client agent is neither counted nor fenced
    inventory: &four { consul-4: { groups: [ consul_servers ], address: 10.66.0.14 } }
    world:
      consul-1: *waits
      "consul-[2:3]": { unreachable: true }
      consul-4: { http: { "http://127.0.0.1:8500/v1/agent/self": { json: { Member: { Addr: 10.66.0.14, Tags: { role: node } } } } } }
    expect: { outputs: { force: true, lost: [ consul-2, consul-3 ], forced: [ consul-1, consul-2, consul-3 ], hosts: [ {}, {}, {}, { why: a client agent } ] } }

  - name: a stopped client agent is not added as an empty server
    inventory: *four
    world: { consul-4: { <<: *blank, facts: { raft_log *: {}, settings consul agent: { values: { server: false, data_dir: /var/lib/consul } } } } }
    expect: { outputs: { state: healthy, one_by_one: [] } }

  - name: a server of another datacenter is left out
    inventory: *four
    world: { consul-4: &dc2 { facts: { settings consul agent: { values: { datacenter: dc2 } } } } }
    expect: { outputs: { state: healthy, servers: [ consul-1, consul-2, consul-3 ], hosts: [ {}, {}, {}, { why: of datacenter dc2 } ] } }

  - name: the smaller datacenter is named
    inventory: *four
    params: { datacenter: dc2 }
    world: { consul-4: *dc2 }
    expect: { outputs: { servers: [ consul-4 ] } }

  - name: another datacenter of the group has no leader
    inventory: *four
    world: { consul-4: { <<: [ *dc2, *stopped ] } }
    expect: { outputs: { state: unknown, returning: [], causes: { other_cluster: "consul-4 *datacenter=dc2*" } } }

  - name: a read replica needs no vote
    world:
      consul_servers: &two-vote
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.11:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": false, "id": "id-3", "address": "10.66.0.13:8300" } ] }
      consul-3: { facts: { settings consul agent: { values: { observer: true } } } }
    expect: { outputs: { state: healthy, joining: [] } }

  - name: the standby of a redundancy zone needs no vote
    world:
      consul_servers: *two-vote
      "consul-[2:3]": &zoned { facts: { settings consul agent: { values: { zone_tag: zone, zone: b } } } }
    expect: { outputs: { state: healthy, joining: [] } }

  - name: the only server of a redundancy zone needs a vote
    world: { consul_servers: *two-vote, consul-3: *zoned }
    expect: { outputs: { state: degraded, joining: [ consul-3 ] } }

  - name: a log that cannot be read has a way on after the leader has removed its server
    world:
      "consul-[1:2]": { commands: { raft.sh: *recovered } }
      consul-3: { <<: *stopped, facts: *unknown }
    expect: { outputs: { useless: [], one_by_one: [], returning: [], causes: { unread: "*input/output error*failed-server-rejoin*discard_data=true*" } } }

  - name: a member whose log cannot be read is started with it
    world: { consul-3: { <<: *stopped, facts: *unknown } }
    expect: { outputs: { returning: [ consul-3 ] } }

  - name: a copy that the leader has outgrown may have writes of its own
    world:
      "consul-[1:2]":
        commands: &later-term
          raft.sh:
            stdout: |
              { "from": "api", "term": 3, "index": 30, "leader": "10.66.0.11:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
      consul-3: *stopped
    expect: { outputs: { returning: [ consul-3 ], start_loses: "writes that only consul-3 may have, if the disks of the others went back in time" } }

  - name: the leader's log has the last entry of that copy
    world:
      "consul-[1:2]": { commands: *later-term, facts: { raft_log *: { term: 3, index: 30, terms: [ { term: 2, index: 1 }, { term: 3, index: 19 } ] } } }
      consul-3: *stopped
    expect: { outputs: { returning: [ consul-3 ], start_loses: "" } }

  - name: the leader's log has another entry in its place
    world:
      "consul-[1:2]": { commands: *later-term, facts: { raft_log *: { term: 3, index: 30, terms: [ { term: 2, index: 1 }, { term: 3, index: 12 } ] } } }
      consul-3: *stopped
    expect: { outputs: { returning: [ consul-3 ], start_loses: writes that only consul-3 may have } }

  - name: a copy of the leader's term has none
    world: { consul-3: *stopped }
    expect: { outputs: { returning: [ consul-3 ], start_loses: "" } }

  - name: the disk of a follower hangs
    world:
      consul-3: &stuck
        commands:
          "for _ in *": {}
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 19, "leader": "10.66.0.11:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
    expect: { outputs: { state: degraded, causes: { requests_hang: "The Raft log of consul-3 is behind*" } } }

  - name: the disks of both followers hang
    world: { "consul-[2:3]": *stuck }
    expect: { outputs: { state: outage, force: false } }

  - name: a file system has become read-only
    world: { consul-3: { facts: { volume *: { writable: false } } } }
    expect: { outputs: { state: degraded, causes: { file_access: "*consul-3*" } } }

  # failed starts
  - name: root owns the snapshots
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          volume /var/lib/consul/raft: { denied: /var/lib/consul/raft/snapshots/1/state.bin }
          last_exit consul: &snapshots { failed: true, reason: "failed to load any existing snapshots; before that: open /var/lib/consul/raft/snapshots/1/state.bin: permission denied" }
    expect: { outputs: { to_start: [], force: false, causes: { file_access: "*consul-1*", no_data: "" } } }

  - name: the snapshots were given back
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: *snapshots
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ] } }

  - name: any error ends a start
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: { failed: true, reason: "Multiple private IPv4 addresses found" }
    expect: { outputs: { to_start: [], causes: { crash: "*consul-1*" }, hosts: [ { why: "Multiple private*" }, {}, {} ] } }

  - name: a key that cannot be read is not forgotten
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: { failed: true, reason: "open /etc/consul.d/a.key: permission denied" }
    expect: { outputs: { to_start: [], causes: { crash: "*consul-1*" } } }

  - name: a file that is called corrupt is no damaged data
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: { failed: true, reason: "Error parsing /etc/consul.d/corrupt.hcl" }
    expect: { outputs: { damaged: [], causes: { crash: "*consul-1*" } } }

  - name: the database was repaired since
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: { failed: true, reason: "Failed to start Raft: invalid database" }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ] } }

  - name: the data that ended it was moved aside
    world:
      consul-3: { <<: *blank, facts: { raft_log *: {}, last_exit consul: { failed: true, reason: "Failed to start Raft: log not found" } } }
    expect: { outputs: { one_by_one: [ consul-3 ] } }

  - name: the disk has room again
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: { failed: true, reason: "no space left on device" }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ] } }

  - name: it is not known why they ended
    world:
      consul_servers: *stopped
      "consul-[1:3]":
        facts:
          last_exit consul: { error: no log }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ] } }

  - name: a write-ahead log needs 64 MiB
    world:
      consul-3:
        files: { /var/lib/consul/raft/raft.db: null, /var/lib/consul/raft/wal/wal-meta.db: x }
        facts: &little { volume *: { free_bytes: 60000000 } }
    expect: { outputs: { causes: { disk_full: "*consul-3*" } } }

  - name: raft.db counts more than a write-ahead log, and needs less
    world: { consul-3: { files: { /var/lib/consul/raft/wal/wal-meta.db: x }, facts: *little } }
    expect: { outputs: { state: healthy } }

  - name: a longer rejoin age is kept
    world:
      consul_servers: { facts: { settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul, rejoin_age: 720h } } } }
      consul-3: *old
    expect: { outputs: { useless: [], returning: [ consul-3 ] } }

  - name: a shorter rejoin age is kept
    world:
      consul_servers: { facts: { settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul, rejoin_age: 6h30m } } } }
      consul-3: { <<: *old, commands: { raft.sh: { stdout: "{}" }, "seen=*": { stdout: "30000" } } }
    expect: { outputs: { useless: [ consul-3 ] } }

  - name: a waiting peers.json counts more than age
    world: { consul-3: { <<: *old, files: { /var/lib/consul/raft/peers.json: "[]" } } }
    expect: { outputs: { useless: [], causes: { interrupted: "*consul-3*" } } }

  - name: an entry that Consul cannot decode is damaged data
    world:
      consul-3: { <<: *stopped, facts: { raft_log *: &whole { term: 2, index: 18 }, last_exit consul: { failed: true, reason: "panic: failed to decode request: codec" } } }
    expect: { outputs: { useless: [ consul-3 ], causes: { crash: "" } } }

  - name: a loss of power has emptied the ID of a new server
    world:
      consul-3:
        <<: *stopped
        files: { /var/lib/consul/node-id: "" }
        facts: &no-id { raft_log *: *whole, last_exit consul: { failed: true, reason: "failed to setup node ID: uuid string is wrong length" } }
    expect: { outputs: { useless: [ consul-3 ], causes: { crash: "" } } }

  - name: a wrong ID in the settings is no damaged data
    world: { consul-3: { <<: *stopped, facts: *no-id } }
    expect: { outputs: { useless: [], causes: { crash: "*consul-3*" } } }

  - name: a setting was changed since it ended them
    world:
      consul_servers: { <<: *stopped, commands: { raft.sh: { stdout: "{}" }, "last=*": { stdout: "20" } } }
      "consul-[1:3]": { facts: { last_exit consul: { failed: true, reason: Error parsing, age_seconds: 60 } } }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ], causes: { crash: "" } } }

  - name: a setting was changed before it ended them
    world:
      consul_servers: { <<: *stopped, commands: { raft.sh: { stdout: "{}" }, "last=*": { stdout: "61" } } }
      "consul-[1:3]": { facts: { last_exit consul: { failed: true, reason: Error parsing, age_seconds: 60 } } }
    expect: { outputs: { to_start: [], causes: { crash: "*consul-1*" } } }

  - name: the file system is writable again
    world:
      consul_servers: *stopped
      "consul-[1:3]": { facts: { last_exit consul: { failed: true, reason: "open /var/lib/consul/raft/raft.db: read-only file system" } } }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ] } }

  - name: a disk hangs, and keeps its server out of the election
    world:
      consul-1: { unreachable: true }
      consul-2: *waits
      consul-3:
        commands: { raft.sh: { stdout: '{ "from": "api", "term": 2, "index": 18, "leader": "", "servers": [ { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" }, { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" }, { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }' }, blocked.sh *: { stdout: "true" } }
        facts: { settings consul agent: { values: { server: true, datacenter: dc1, data_dir: /var/lib/consul }, launch: { running: true, pid: 7 } } }
    expect: { outputs: { state: outage, to_start: [], force: false, causes: { requests_hang: "*its disk for 5 seconds on consul-3.*", election: "" } } }

  - name: without a leader, an emptied ID is no reason to give up the log
    world:
      "consul-[1:2]": { unreachable: true }
      consul-3:
        <<: *stopped
        files: { /var/lib/consul/node-id: "" }
        facts:
          <<: *no-id
          raft_log *: { term: 2, index: 18, servers: [ { voter: true, id: id-3, address: "10.66.0.13:8300" } ] }
    expect: { outputs: { damaged: [], causes: { crash: "*On consul-3, /var/lib/consul/node-id is empty*id-3", no_data: "" } } }

  - name: a server cannot be fenced on a read-only file system
    world:
      consul-1: *waits
      consul-2: { unreachable: true }
      consul-3: { <<: *blank, facts: { raft_log *: {}, volume *: { writable: false } } }
    expect: { outputs: { force: false, causes: { file_access: "*consul-3*" } } }

  - name: silent servers do not get the faults of the only one that answers
    world:
      "consul-[1:2]": { unreachable: true }
      consul-3: { <<: *stopped, facts: { raft_log *: *whole, volume *: { free_bytes: 0 } } }
    expect: { outputs: { causes: { not_installed: "", disk_full: "*full on consul-3.*" } } }

  - name: a server answers between two crashes
    world:
      consul-3: { facts: { last_exit *: { failed: true, reason: "panic: a bad entry" } } }
    expect: { outputs: { state: degraded, causes: { crash: "*consul-3*" } } }
