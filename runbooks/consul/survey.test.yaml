test: consul/survey
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

world:
  consul_servers:
    files: { /var/lib/consul/raft/raft.db: x }
    services: { consul: running }
    commands:
      server.sh consul *: { stdout: '{ "datacenter": "dc1", "version": "1.8.7", "data_dir": "/var/lib/consul" }' }
      obstacle.sh *: { stdout: '{ "cause": "", "why": "", "disk_full": false }' }
      reach.sh *: { stdout: '{ "open": [], "silent": [] }' }
      timeout 9 consul kv get *: { stdout: "0" }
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
        commands:
          raft.sh:
            stdout: |
              { "from": "disk", "term": 2, "index": 18, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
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
    world: { consul-3: { commands: { timeout 9 consul kv get *: { stdout: "1" } } } }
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
        commands: { raft.sh: { stdout: "{}" } }
    expect: { outputs: { one_by_one: [ consul-3 ], returning: [], useless: [] } }

  - name: damaged data is replaced
    world:
      consul-3: &damaged
        services: { consul: stopped }
        commands:
          raft.sh: { stdout: "{}" }
          obstacle.sh *: { stdout: '{ "cause": "damaged", "why": "invalid database", "disk_full": false }' }
    expect: { outputs: { useless: [ consul-3 ], returning: [], hosts: [ {}, {}, { why: invalid database } ] } }

  - name: a server that was off for over a week is replaced
    world:
      consul-3:
        services: { consul: stopped }
        commands:
          raft.sh: { stdout: "{}" }
          obstacle.sh *: { stdout: '{ "cause": "too_old", "why": "server_rejoin_age_max", "disk_full": false }' }
    expect: { outputs: { useless: [ consul-3 ] } }

  - name: a full disk is never healthy
    world: { consul-3: { commands: { obstacle.sh *: { stdout: '{ "cause": "disk_full", "why": "no space", "disk_full": true }' } } } }
    expect: { outputs: { state: degraded, causes: { disk_full: "*consul-3*" } } }

  - name: an expired certificate is named
    world: { consul-3: { commands: { obstacle.sh *: { stdout: '{ "cause": "certificate_expired", "why": "it expired", "disk_full": false }' } } } }
    expect: { outputs: { state: degraded, causes: { certificate_expired: "*consul-3*" } } }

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
        commands:
          raft.sh:
            stdout: |
              { "from": "disk", "term": 6, "index": 25, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
    expect: { outputs: { returning: [], one_by_one: [], useless: [], causes: { newer_data: "consul-3 may have writes*" } } }

  - name: a server that was recovered alone is not replaced
    world:
      consul-1: &alone
        services: { consul: stopped }
        commands: { raft.sh: { stdout: '{ "from": "disk", "term": 2, "index": 900, "servers": [ { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }' } }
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
        commands:
          server.sh consul *: &moved { stdout: '{ "datacenter": "dc1", "version": "1.8.7", "address": "10.66.0.19" }' }
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 20, "leader": "10.66.0.19:8300", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" } ] }
    expect: { outputs: { state: degraded, misplaced: true, best: [ consul-1 ] } }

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

  - name: the first two are silent
    world: { "consul-[1:2]": { unreachable: true }, consul-3: *waits }
    expect:
      outputs:
        force: true
        survivors: [ consul-3 ]
        lost: [ consul-1, consul-2 ]
        hosts: [ { reachable: false, index: null }, { voter: true }, { index: 17 } ]

  - name: a silent server that still runs is not given up
    world:
      "consul-[2:3]": { unreachable: true }
      consul-1: { commands: { raft.sh: *leaderless, reach.sh *: *three-answers } }
    expect: { outputs: { state: outage, force: false } }

  - name: the only copy is stopped, and the others are damaged and empty
    world: { consul-1: *stopped, consul-2: *damaged, consul-3: *blank }
    expect: { outputs: { force: true, survivors: [ consul-1 ], damaged: [ consul-2 ], to_start: [] } }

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

  - name: a survivor without a vote takes part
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
    expect: { outputs: { force: true, survivors: [ consul-1, consul-3 ] } }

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
        commands:
          raft.sh:
            stdout: |
              { "from": "disk", "term": 3, "index": 25, "leader": "", "servers": [
                { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
    expect: { outputs: { to_start: [], force: false, causes: { two_histories: "consul-1 and *" } } }

  - name: damaged data that is the newest is not given up
    world:
      consul-1: *waits
      consul-2: { <<: *damaged, commands: { obstacle.sh *: { stdout: '{ "cause": "damaged", "why": "x", "disk_full": false }' }, raft.sh: { stdout: '{ "from": "disk", "term": 2, "index": 900, "servers": [] }' } } }
      consul-3: { unreachable: true }
    expect: { outputs: { force: false, causes: { damaged: "*consul-2*" } } }

  - name: a server that cannot start does not hold up two with the same log
    world:
      consul_servers: *stopped
      consul-1: { commands: { obstacle.sh *: { stdout: '{ "cause": "crash", "why": "Error parsing", "disk_full": false }' } } }
    expect: { outputs: { to_start: [ consul-2, consul-3 ], causes: { crash: "*consul-1*" } } }

  - name: the newest copy has no vote, and starts with the voters
    world:
      consul_servers: *stopped
      consul-3:
        commands: { raft.sh: { stdout: '{ "from": "disk", "term": 2, "index": 19, "servers": [ { "voter": true, "id": "id-1", "address": "10.66.0.11:8300" }, { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" } ] }' } }
    expect: { outputs: { to_start: [ consul-1, consul-2, consul-3 ] } }

  - name: a Raft folder without its log is given up by name
    world:
      consul-1: *waits
      consul-2: { files: { /var/lib/consul/raft/raft.db: "" }, services: { consul: stopped }, commands: { raft.sh: { stdout: "{}" } } }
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
        commands:
          raft.sh:
            stdout: |
              { "from": "disk", "term": 3, "index": 34, "leader": "", "servers": [
                { "voter": true, "id": "id-2", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "id-3", "address": "10.66.0.13:8300" } ] }
      consul-3: { files: { /var/lib/consul/node-id: id-new } }
    expect: { outputs: { state: outage, to_start: [ consul-2 ], force: false, gone: [] } }
