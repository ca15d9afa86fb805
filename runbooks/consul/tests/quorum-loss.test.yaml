test: consul/quorum-loss
inventory:
  "consul-[1:5]": &server { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

params: { lost: "consul-[3:5]", canary_key: drill/7 }
answers: { agree: dc1 }

world:                         # simulated hosts: what is there, and what changes after a step
  "consul-[1:5]":
    files:
      /var/lib/consul/raft/peers.info: help
      /var/lib/consul/raft/raft.db: x
      /var/log/consul/current: "2026-11-22T14:05:01.920Z [INFO]  agent.server: cluster leadership lost\n"
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": { json: "" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Tags: { raft_vsn: "3" } } } }
    facts: { settings consul agent: { values: { datacenter: dc1 } } }
    commands:
      raft.sh: &older
        stdout: |
          { "term": 2, "index": 12, "leader": "", "servers": [
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000004", "address": "10.66.0.14:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000005", "address": "10.66.0.15:8300" } ] }
      agents.sh: &runs { stdout: "[1000]" }
      holds.sh * key *: { stdout: "yes" }
      "consul kv get * && echo *": { stdout: "true" }
      consul version: { stdout: Consul v1.8.7 }
      "du -sk *": { stdout: "120\n" }
    after:
      stop: &gone { commands: { agents.sh: &none { stdout: "[]" } } }
      start:
        log:
          - &found { after: 100ms, line: "[INFO]  agent.server: found peers.json file, recovering Raft configuration..." }
          - &deleted { after: 120ms, line: "[INFO]  agent.server: deleted peers.json file after successful recovery" }
        http:
          "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
          "http://127.0.0.1:8500/v1/operator/raft/configuration":
            json: { Servers: [ { Node: consul-1, Address: "10.66.0.11:8300", Voter: true }, { Node: consul-2, Address: "10.66.0.12:8300", Voter: true } ] }

  consul-1:                    # it has the newest data, and is elected
    files: { /var/lib/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000001 }
    commands:
      raft.sh: &newer
        stdout: |
          { "term": 2, "index": 14, "leader": "", "servers": [
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000004", "address": "10.66.0.14:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000005", "address": "10.66.0.15:8300" } ] }
      "umask 077*tar -C*": { files: { "/var/lib/consul.before-{{run.id}}.tar.gz": backup } }
      "consul kv put refloat/canary *": {}
    after:
      start: { log: [ *found, *deleted, &elected { after: 1s, line: "[INFO]  agent.server: cluster leadership acquired" } ] }
      canary: { commands: { consul kv get refloat/canary: { stdout: "{{run.id}}" } } }
  consul-2: { files: { /var/lib/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000002 } }
  consul-3: { files: { /var/lib/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000003, /var/lib/consul/serf/local.keyring: key } }

  "consul-[3:5]":              # lost; what follows is for the cases in which they answer
    unreachable: true
    after:
      fence-service: { ports: { 8300: refused }, commands: { agents.sh: *none }, http: { "http://127.0.0.1:8500/v1/status/leader": null } }

cases:
  - name: two survivors recover together
    expect:
      outcome: ok
      files:
        consul-1: &two
          /var/lib/consul/raft/peers.json:
            json:
              - { id: 8f9a7f7c-0000-4000-8000-000000000001, address: "10.66.0.11:8300", non_voter: false }
              - { id: 8f9a7f7c-0000-4000-8000-000000000002, address: "10.66.0.12:8300", non_voter: false }
        consul-2: *two
      duties: [ consul-3/fence, consul-4/fence, consul-5/fence ]
      outputs: { failure_tolerance: 0, next: "*refloat diagnose*" }

  - name: the lone survivor recovers
    params: { lost: "consul-[2:5]" }
    world:
      consul-1:
        after:
          start:
            http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ { Node: consul-1, Address: "10.66.0.11:8300", Voter: true } ] } } }
      consul-2: { unreachable: true }
    expect:
      outcome: ok
      files:
        consul-1:
          /var/lib/consul/raft/peers.json:
            json: [ { id: 8f9a7f7c-0000-4000-8000-000000000001, address: "10.66.0.11:8300", non_voter: false } ]

  - name: what a server is, is read there
    world:
      "consul-[1:2]":
        files: { /opt/consul/raft/peers.info: help, /opt/consul/raft/wal/wal-meta.db: x, /var/lib/consul: null }
        services: { consul: null, consul-server: running }
        processes: { consul: null }
        facts: { settings consul agent: { launch: { running: true, service: consul-server, user: hashi }, values: { data_dir: /opt/consul } } }
        commands: { agents.sh: *none }
      consul-1: { files: { /opt/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000001 }, commands: { "umask 077*tar -C*": { files: { "/opt/consul.before-{{run.id}}.tar.gz": backup } } } }
      consul-2: { files: { /opt/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000002 } }
    expect:
      outcome: ok
      files:
        consul-2:
          /opt/consul/raft/peers.json:
            json:
              - { id: 8f9a7f7c-0000-4000-8000-000000000001, address: "10.66.0.11:8300", non_voter: false }
              - { id: 8f9a7f7c-0000-4000-8000-000000000002, address: "10.66.0.12:8300", non_voter: false }

  - name: a survivor of Type=notify is not ready before it has joined somebody
    world:
      "consul-[1:2]":
        commands: { "consul join *": {} }
        after: { start: { services: { consul: stopped } }, join: { services: { consul: running } } }
    expect: { outcome: ok, commands: { consul-1: [ "consul join 10.66.0.11:8301 10.66.0.12:8301" ] } }

  - name: with Raft protocol 2 peers.json holds addresses
    world:
      "consul-[1:2]":
        http: { "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Tags: { raft_vsn: "2" } } } } }
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 12, "leader": "", "servers": [
                { "voter": true, "id": "10.66.0.11:8300", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "10.66.0.12:8300", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "10.66.0.13:8300", "address": "10.66.0.13:8300" },
                { "voter": true, "id": "10.66.0.14:8300", "address": "10.66.0.14:8300" } ] }
    expect:
      outcome: ok
      files: { consul-2: { /var/lib/consul/raft/peers.json: { json: [ "10.66.0.11:8300", "10.66.0.12:8300" ] } } }

  - name: the log of a stopped survivor cannot be read
    world:
      consul-2: &down
        services: { consul: stopped }
        http: { "http://127.0.0.1:8500/v1/status/leader": null, "http://127.0.0.1:8500/v1/agent/self": null }
        commands: { raft.sh: &silent { stdout: "{}" }, agents.sh: *none }
    expect: { outcome: refused, step: keeps-newest, message: the Raft log of a survivor cannot be read }

  - name: a survivor whose Consul is down takes part
    world:
      consul-2: &rests
        <<: *down
        facts: &on-disk
          raft_log *:
            term: 2
            index: 9
            servers: &five
              - { voter: true, id: 8f9a7f7c-0000-4000-8000-000000000001, address: "10.66.0.11:8300" }
              - { voter: true, id: 8f9a7f7c-0000-4000-8000-000000000002, address: "10.66.0.12:8300" }
              - { voter: true, id: 8f9a7f7c-0000-4000-8000-000000000003, address: "10.66.0.13:8300" }
              - { voter: true, id: 8f9a7f7c-0000-4000-8000-000000000004, address: "10.66.0.14:8300" }
              - { voter: true, id: 8f9a7f7c-0000-4000-8000-000000000005, address: "10.66.0.15:8300" }
    expect: { outcome: ok, files: { consul-2: *two } }

  - name: a lost server that answers is fenced now, the others when they come back
    world: { consul-3: { unreachable: false } }
    expect:
      outcome: ok
      duties: [ consul-4/fence, consul-5/fence ]
      message: when the host is back
      files:
        consul-3: &fenced
          /var/lib/consul/raft/raft.db: null
          "/var/lib/consul/raft.fenced-{{run.id}}/raft.db": x
          /var/lib/consul/serf/local.keyring: key

  - name: a lost server without data is fenced too
    world: { consul-3: { unreachable: false, files: { /var/lib/consul/raft/raft.db: null, /var/lib/consul/raft/peers.info: null }, facts: { raft_log *: {}, settings consul agent: { values: { server: true, data_dir: /var/lib/consul } } }, commands: { raft.sh: *silent } } }
    expect: { outcome: ok, changed: [ fence-service ] }

  - name: a lost server was installed anew, without Consul
    world:
      consul-3:
        unreachable: false
        files: { /var/lib/consul: null }
        services: { consul: null }
        ports: { 8300: refused }
        facts: { settings consul agent: { launch: { found: false } }, raft_log *: {} }
        commands: { raft.sh: *silent, agents.sh: *none, consul version: { exit: 127 } }
    expect: { outcome: ok, unchanged: [ consul-3 ] }

  - name: the volume of a lost server is not mounted
    world:
      consul-3:
        unreachable: false
        files: { /var/lib/consul/raft: null }
        facts:
          settings consul agent: { values: { server: true, data_dir: /var/lib/consul } }
          volume *: { unmounted: /var/lib/consul }
        commands: { raft.sh: { stdout: '{ "from": "api", "term": 0, "index": 0, "leader": "", "servers": [] }' } }
    expect: { outcome: refused, step: keeps-newest, message: may have newer data }

  - name: the log of a stopped lost server cannot be read
    world: { consul-3: { <<: *down, unreachable: false, facts: { raft_log *: { error: input/output error } } } }
    expect: { outcome: refused, step: keeps-newest, message: may have newer data }

  - name: the log of a stopped lost server is older
    world: { consul-3: { <<: *rests, unreachable: false } }
    expect: { outcome: ok, files: { consul-3: *fenced } }

  - name: the datacenter is read from the cluster
    answers: { agree: paris }
    world: { "consul-[1:2]": { facts: { settings consul agent: { values: { datacenter: paris } } } } }
    expect: { outcome: ok }

  - name: a node ID in the configuration counts more than the file
    world:
      consul-2:
        files: { /var/lib/consul/node-id: null }
        facts: { settings consul agent: { values: { datacenter: dc1, node_id: 8f9a7f7c-0000-4000-8000-000000000002 } } }
    expect: { outcome: ok, files: { consul-2: *two } }

  - name: a lone survivor recovers at its new address
    params: { lost: "consul-[2:5]" }
    world:
      consul-1:
        facts: { settings consul agent: { values: { datacenter: dc1, address: "fd00::21" } } }
        after:
          start:
            http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ { Node: consul-1, Address: "[fd00::21]:8300", Voter: true } ] } } }
      consul-2: { unreachable: true }
    expect:
      outcome: ok
      files:
        consul-1:
          /var/lib/consul/raft/peers.json:
            json: [ { id: 8f9a7f7c-0000-4000-8000-000000000001, address: "[fd00::21]:8300", non_voter: false } ]

  - name: survivors that are a majority of the inventory, but not of the voters, recover
    params: { lost: "consul-[3:4]", servers: "consul-[1:4]" }
    world:
      "consul-[1:2]":
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 12, "leader": "", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
                { "voter": false, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" } ] }
    expect: { outcome: ok }

  - name: survivors that refuse the token are read from their disks
    world: { "consul-[1:2]": { commands: { raft.sh: *silent }, facts: *on-disk } }
    expect: { outcome: ok, files: { consul-2: *two } }

  - name: a recovery has stopped halfway, and one survivor still has its peers.json
    world: { consul-2: { <<: *rests, files: { /var/lib/consul/raft/peers.json: "[" } } }
    expect: { outcome: ok, files: { consul-2: *two } }

  - name: a survivor was off for over a week
    world:
      consul-2: &old
        <<: *rests
        files: { /var/lib/consul/server_metadata.json: old }
        commands: { raft.sh: *silent, agents.sh: *none, "seen=*": { stdout: "700000" } }
    expect: { outcome: ok, files: { consul-2: { /var/lib/consul/server_metadata.json: null } } }

  - name: a lost server crashes again and again
    params: { discard_data: true }
    world:
      consul-3: &damaged
        <<: *down
        unreachable: false
        facts:
          settings consul agent: { launch: { running: true }, values: { datacenter: dc1 } }
          raft_log *: { damage: invalid database }
        commands:
          raft.sh: *silent
          agents.sh: *runs
    expect: { outcome: ok, files: { consul-3: *fenced } }

  - name: a survivor's data is damaged
    world: { consul-2: *damaged }
    expect: { outcome: refused, step: safe, message: cannot start with the data of a survivor }

  - name: the inventory no longer has two lost servers
    params: &unlisted { servers: "consul-[1:3]", lost: consul-3, unlisted: "10.66.0.14:8300,10.66.0.15:8300" }
    world: { consul-1: { commands: { reach.sh *: { stdout: '{ "not_down": [] }' } } } }
    expect: { outcome: ok, files: { consul-2: *two }, duties: [ consul-3/fence ] }

  - name: a lost server that the inventory lacks still answers
    params: *unlisted
    world: { consul-1: &answers { commands: { reach.sh *: { stdout: '{ "not_down": [ "10.66.0.15:8300" ] }' } } } }
    expect: { outcome: refused, step: members, message: in `unlisted` still answers }

  - name: a lost server that the inventory lacks comes back while the operator reads
    params: *unlisted
    world: { consul-1: { commands: { reach.sh *: { stdout: '{ "not_down": [] }' } }, after: { agree: *answers } } }
    expect: { outcome: refused, step: lost-is-down, message: has come back }

  - name: a survivor would not start again with its settings
    world:
      consul-2:
        facts:
          settings consul agent:
            launch: { running: true, program: /bin/consul }
            files: [ /etc/consul.d/a.hcl ]
            values: { datacenter: dc1 }
        commands:
          /bin/consul version: { stdout: Consul v1.8.7 }
          "* validate *": { stdout: "Config validation failed: invalid config key log_levle" }
    expect: { outcome: refused, step: safe, message: would not start again }

  - name: lost pods are looked for only from a pod
    inventory: &pods { "consul-[1:5]": { <<: *server, vars: { consul_log: /var/log/consul/current, pod_state: listed } } }
    world:
      consul-1:
        commands:
          reach.sh *: &closed { stdout: '{ "not_down": [] }' }
          "umask 077*tar -C*": { files: { "/var/lib/consul/refloat.before-{{run.id}}.tar.gz": backup } }
    expect: { outcome: ok, files: { consul-1: { /var/lib/consul/refloat.last-entry.json: { json: { term: 2, index: 14 } } } } }

  - name: a lost pod answers, so no operator is asked
    inventory: *pods
    world: { consul-1: *answers }
    expect: { outcome: refused, step: lost-answers, message: still answers }

  - name: a lost pod comes back while the operator reads
    inventory: *pods
    world: { consul-1: { commands: &quiet { reach.sh *: *closed }, after: { agree: *answers } } }
    expect: { outcome: refused, step: lost-is-down, message: a lost pod still answers }

  - name: a lost pod is only stopped, and cannot be read
    inventory: { "consul-[1:5]": { <<: *server, vars: { consul_log: /var/log/consul/current, pod_state: stopped } } }
    world: { consul-1: { commands: *quiet } }
    expect: { outcome: refused, step: keeps-newest, message: is only stopped }

  - name: the StatefulSet was scaled down
    inventory: { "consul-[1:5]": { <<: *server, vars: { consul_log: /var/log/consul/current, scale_up: kubectl scale } } }
    params: *unlisted
    world: { consul-1: { commands: *quiet } }
    expect: { outcome: refused, step: members, message: "Scale it up, which loses nothing: `kubectl scale`" }

  - name: the only copy is on a server that had left
    params: { lost: "consul-[2:5]", allow_outsider: true }
    world:
      consul-1: &outsider
        facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.11" } } }
        commands:
          raft.sh: { stdout: '{ "term": 2, "index": 14, "servers": [ { "voter": true, "id": "x", "address": "10.66.0.12:8300" } ] }' }
        after:
          start:
            http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [ { Node: consul-1, Address: "10.66.0.11:8300", Voter: true } ] } } }
      consul-2: { unreachable: true }
    expect: { outcome: ok }

  - name: nobody said that a server that had left may survive
    params: { lost: "consul-[2:5]" }
    world: { consul-1: *outsider, consul-2: { unreachable: true } }
    expect: { outcome: refused, step: members, message: allow_outsider=true }

  - name: no canary key is needed
    params: { canary_key: null }
    expect: { outcome: ok, skipped: [ old-data ] }

  - name: a canary key that could not be read before, and is not there, is no failure
    world: { "consul-[1:2]": { commands: { holds.sh * key *: { stdout: maybe }, "consul kv get * && echo *": { stdout: "false" } } } }
    expect: { outcome: ok, skipped: [ old-data ] }

  # data that may be newer
  - name: a lost server has newer data
    world: { consul-3: &ahead { unreachable: false, commands: { raft.sh: { stdout: '{ "term": 2, "index": 15, "servers": [] }' } } } }
    expect: { outcome: refused, step: keeps-newest, message: "consul-3 can be reached, and may have newer data" }

  - name: a lost server has a shorter log of a later term
    world: { consul-3: { unreachable: false, commands: { raft.sh: { stdout: '{ "term": 3, "index": 13, "servers": [] }' } } } }
    expect: { outcome: refused, step: keeps-newest, message: "-p discard_data=true" }

  - name: a lost server is stopped and has data, so no operator is asked
    answers: { agree: null }
    world: { consul-3: { <<: *down, unreachable: false } }
    expect: { outcome: refused, step: keeps-newest, message: "consul/rejoin-after-leave -p left=consul-3" }

  - name: the data folder of a stopped lost server is only a guess, and nothing is in it
    world: { consul-3: { unreachable: false, files: { /var/lib/consul: null }, commands: { raft.sh: *silent, consul version: { stdout: Consul v1.8.7 } } } }
    expect: { outcome: refused, step: keeps-newest }

  - name: newer data is given up if the operator says so
    params: { discard_data: true }
    world: { consul-3: *ahead }
    expect: { outcome: ok, files: { consul-3: *fenced } }

  - name: a lost server takes writes while the operator reads
    world: { consul-3: { unreachable: false, after: { agree: *ahead } } }
    expect: { outcome: refused, step: fence-service, message: has taken writes since }

  - name: only the API of a lost server shows its new writes
    world:
      consul-3:
        unreachable: false
        facts: { raft_log *: { error: it changes while it is read } }
        commands:
          raft.sh:
            stdout: |
              { "from": "api", "term": 2, "index": 12, "servers": [
                { "voter": true, "address": "10.66.0.11:8300" }, { "voter": true, "address": "10.66.0.12:8300" },
                { "voter": true, "address": "10.66.0.13:8300" } ] }
        after: { agree: { commands: { raft.sh: { stdout: '{ "from": "api", "term": 2, "index": 15, "servers": [] }' } } } }
    expect: { outcome: refused, step: fence-service, message: has taken writes since }

  - name: a lost server is elected while the operator reads
    world: { consul-3: { unreachable: false, after: { agree: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } } } }
    expect: { outcome: refused, step: fence-service, message: there is still a leader }

  - name: two survivors with older data could outvote the third
    inventory: { "consul-[6:7]": { groups: [consul_servers], address: "10.66.0.1{{n}}" } }
    params: { lost: "consul-[4:7]" }
    world:
      consul-1:
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 14, "leader": "", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000004", "address": "10.66.0.14:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000005", "address": "10.66.0.15:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000006", "address": "10.66.0.16:8300" } ] }
      "consul-[2:3]":
        unreachable: false
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 12, "leader": "", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000004", "address": "10.66.0.14:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000005", "address": "10.66.0.15:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000006", "address": "10.66.0.16:8300" } ] }
      "consul-[6:7]": { unreachable: true }
    expect: { outcome: refused, step: keeps-newest, message: "survivors with older data could elect one of their own" }

  - name: a data folder of more than 256 MiB is kept on its host only
    world: { consul-1: { commands: { "du -sk *": { stdout: "262144\n" } } } }
    expect: { outcome: ok, skipped: [ keep-backup ] }

  # there is nothing to recover
  - name: nightly check on a healthy datacenter, all five up, is ready with nothing to recover
    mode: check
    world:
      "consul-[1:5]": { unreachable: false, http: { "http://127.0.0.1:8500/v1/status/leader": *leader } }
      consul-5: { commands: { raft.sh: { stdout: '{ "term": 2, "index": 15, "leader": "10.66.0.11:8300", "servers": [] }' } } }
    expect:
      outcome: ok
      absent: [ lost-quorum ]
      would_change: [ peers ]
      unknown: { lost-is-down: fence-service }

  - name: a leader still exists
    world: { consul-2: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: lost-quorum, message: there is still a leader }

  - name: a lost server had a leader when its data was read
    world: { consul-3: { unreachable: false, commands: { raft.sh: { stdout: '{ "term": 2, "index": 15, "leader": "10.66.0.13:8300", "servers": [] }' } } } }
    expect: { outcome: refused, step: lost-quorum, message: there is still a leader }

  - name: Consul runs on a survivor and does not say who leads
    world: { consul-2: { http: { "http://127.0.0.1:8500/v1/status/leader": null } } }
    expect: { outcome: refused, step: safe, message: Consul runs but does not say whether it has a leader }

  - name: the API of a survivor cannot be asked
    world: { consul-2: { http: { "http://127.0.0.1:8500/v1/status/leader": { status: 403, body: no permission } } } }
    expect: { outcome: refused, step: lost-quorum, message: "403" }

  - name: a server that is said to be lost follows a leader
    world: { consul-3: { unreachable: false, http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: lost-quorum, message: there is still a leader }

  - name: a server that is said to be lost runs, and does not say who leads
    world: { consul-3: { unreachable: false, http: { "http://127.0.0.1:8500/v1/status/leader": null } } }
    expect: { outcome: refused, step: safe, message: Consul runs but does not say whether it has a leader }

  - name: the survivors are a majority
    params: { lost: "consul-[4:5]" }
    world: { consul-3: { unreachable: false } }
    expect: { outcome: refused, step: minority, message: majority }

  - name: the survivors are a majority of the voters, though not of the inventory
    world:
      "consul-[1:2]":
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 12, "leader": "", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" } ] }
    expect: { outcome: refused, step: minority, message: majority of the voters }

  - name: a client agent is named as lost
    world: { consul-3: &client { unreachable: false, http: { "http://127.0.0.1:8500/v1/agent/self": { json: { Member: { Addr: 10.66.0.13, Tags: { role: node } } } } } } }
    expect: { outcome: refused, step: roles, message: "-p servers=consul-1:consul-2:consul-4:consul-5" }

  - name: a leader is named before a client agent
    world: { consul-3: *client, consul-2: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: lost-quorum }

  - name: a client agent is named before a majority of survivors
    params: { lost: consul-5 }
    world: { consul-3: *client, consul-4: { unreachable: false, files: { /var/lib/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000004 } } }
    expect: { outcome: refused, step: roles }

  # it is not safe
  - name: the certificate of a survivor has expired
    world:
      consul-2: { facts: { settings consul agent: { values: { rpc_cert: /etc/a.pem } }, certificate *: { expired: true, not_after: "2026-01-31T12:00:00Z" } } }
    expect: { outcome: refused, step: keeps-newest, message: must be repaired first }

  - name: a survivor has applied entries that the newest one lacks
    world:
      consul-2:
        <<: *down
        facts:
          raft_log *:
            term: 1
            index: 90
            applied: 90
            servers: *five
    expect: { outcome: refused, step: keeps-newest, message: have different histories }

  - name: node-id is no id
    world: { consul-1: { files: { /var/lib/consul/node-id: "" } } }
    expect: { outcome: refused, step: safe, message: no valid node-id }

  - name: the canary key has a typo
    world: { "consul-[1:2]": { commands: { holds.sh * key *: { stdout: "no" } } } }
    expect: { outcome: refused, step: has-key, message: no reachable server has the key drill/7 }

  - name: a loss of power has emptied peers.info
    world: { consul-1: { files: { /var/lib/consul/raft/peers.info: "" } } }
    expect: { outcome: ok }

  - name: peers.info is missing
    world: { consul-1: { files: { /var/lib/consul/raft/peers.info: null } } }
    expect: { outcome: refused, step: safe, message: peers.info is missing }

  - name: raft.db is empty
    world: { consul-2: { files: { /var/lib/consul/raft/raft.db: "" } } }
    expect: { outcome: refused, step: safe, message: neither raft.db nor raft/wal }

  - name: a Raft log is empty
    world: { consul-2: { commands: { raft.sh: { stdout: '{ "term": 0, "index": 0, "servers": [] }' } } } }
    expect: { outcome: refused, step: members, message: Raft log is empty }

  - name: a survivor is a copy of another
    world: { consul-2: { files: { /var/lib/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000001 } } }
    expect: { outcome: refused, step: members, message: the same node-id }

  - name: a second Consul runs beside the service
    world: { consul-1: { commands: { agents.sh: { stdout: "[1000, 1001]" } } } }
    expect: { outcome: refused, step: safe, message: outside the service manager }

  - name: Consul was started by hand
    world: { consul-1: { services: { consul: stopped } } }
    expect: { outcome: refused, step: safe, message: outside the service manager }

  - name: the survivors are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, step: one-datacenter, message: "not in datacenter dc2, but in dc1" }

  - name: a survivor does not report its datacenter
    world: { consul-2: { facts: { settings consul agent: {} }, http: { "http://127.0.0.1:8500/v1/agent/self": { status: 403 } } } }
    expect: { outcome: refused, step: safe, message: does not report its datacenter }

  - name: the inventory has the old address of a survivor
    inventory: { "consul-[1:5]": { groups: [ consul_servers ], address: "10.66.0.1{{n}}", vars: { rpc_address: "{{host.address}}:8300" } } }
    world: { consul-2: { facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.22" } } } } }
    expect: { outcome: refused, step: safe, message: another address than the inventory says }

  - name: one of two survivors has a new address
    world: { consul-2: { facts: { settings consul agent: { values: { datacenter: dc1, address: "10.66.0.22" } } } } }
    expect: { outcome: refused, step: members, message: give it its old ones back }

  - name: the survivors speak another Raft protocol
    params: { raft_protocol: 2 }
    expect: { outcome: refused, step: safe, message: does not use Raft protocol 2 }

  - name: the address of a lost server has the port of gossip
    inventory:
      "consul-[1:5]":
        groups: [ consul_servers ]
        address: "10.66.0.1{{n}}"
        vars: { consul_log: /var/log/consul/current, rpc_address: "{{host.address}}:8301" }
    expect: { outcome: refused, step: safe, message: found the gossip port 8301 }

  - name: no survivor can show its Raft configuration
    world: { "consul-[1:2]": *down }
    expect: { outcome: refused, step: members, message: no survivor could show }

  - name: the survivors do not agree who the servers are
    world:
      consul-2:
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 12, "leader": "", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" } ] }
    expect: { outcome: refused, step: members, message: different Raft configurations }

  - name: a survivor has another node-id than the Raft configuration says
    world: { consul-2: { files: { /var/lib/consul/node-id: aaaaaaaa-0000-4000-8000-000000000002 } } }
    expect: { outcome: refused, step: members, message: not in the Raft configuration with this node-id }

  - name: the Raft configuration has a server that the inventory lacks
    world:
      "consul-[1:2]":
        commands:
          raft.sh:
            stdout: |
              { "term": 2, "index": 12, "leader": "", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.66.0.11:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.66.0.12:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.66.0.13:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000006", "address": "10.66.0.16:8300" } ] }
    expect: { outcome: refused, step: members, message: a server that is not in the inventory }

  - name: the disk has no room for a backup
    world: { consul-1: { commands: { "du -sk *": { stdout: "100000000\n" } } } }
    expect: { outcome: refused, step: members, message: not enough disk space for the backup and for the snapshot }

  - name: the data folder is a mount point, and the disk around it is full
    world: { consul-1: { disks: { /: 0, /var/lib: 0, /var/lib/consul: 50 } } }
    expect: { outcome: refused, step: members, message: which lies beside the data folder }

  - name: a leader is named before a majority of survivors
    params: { lost: "consul-[4:5]" }
    world: { consul-3: { unreachable: false, http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: lost-quorum }

  - name: a majority of survivors is named before what peers.json needs
    params: { lost: "consul-[4:5]" }
    world: { consul-3: { unreachable: false, files: { /var/lib/consul/raft/peers.info: null } } }
    expect: { outcome: refused, step: minority }

  - name: a survivor that does not fit is named before any data is given up
    world: { consul-1: { commands: { "du -sk *": { stdout: "100000000\n" } } }, consul-3: *ahead }
    expect: { outcome: refused, step: members }

  - name: a lost server answers, and nobody can log in to fence it, so no operator is asked
    answers: { agree: null }
    world: { consul-3: { unreachable: false, ports: { 22: refused } } }
    expect: { outcome: refused, step: lost-answers, message: "still answers, and cannot be fenced" }

  - name: newer data is named before a lost server that answers
    world: { consul-3: *ahead, consul-4: { unreachable: false, ports: { 22: refused } } }
    expect: { outcome: refused, step: keeps-newest }

  - name: the operator does not agree, and no lost server is touched
    answers: { agree: "no" }
    world: { consul-3: { unreachable: false } }
    expect: { outcome: refused, step: agree }

  - name: a leader is elected while the operator reads
    world: { consul-2: { after: { agree: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } } } }
    expect: { outcome: refused, step: stop, message: there is still a leader }

  # the lost servers do not stay down
  - name: a lost server cannot be stopped
    world: { consul-3: { unreachable: false, refuses: fence-service } }
    expect:
      outcome: failed
      step: fence-service
      duties: []
      unchanged: [ consul-1, consul-2 ]
      files: { consul-3: { /var/lib/consul/raft/raft.db: x } }

  - name: the newest survivor dies while a lost server is fenced
    world: { consul-3: { unreachable: false }, consul-1: { after: { fence-data: { unreachable: true } } } }
    expect: { outcome: failed, step: kept-entries }

  - name: a lost server runs on without its service
    world: { consul-3: { unreachable: false, after: { fence-service: { commands: { agents.sh: *runs } } } } }
    expect: { outcome: failed, step: fence-service, message: Consul still runs }

  - name: a lost server that was fenced answers still
    world: { consul-3: { unreachable: false, after: { fence-service: { ports: { 8300: open } } } } }
    expect: { outcome: failed, step: lost-is-down, message: not certain, unchanged: [ consul-1, consul-2 ], duties: [ consul-4/fence, consul-5/fence ] }

  - name: a lost server comes back before the survivors are stopped
    world: { consul-3: { after: { lost-is-down: { unreachable: false } } } }
    expect: { outcome: refused, step: stop, message: not certain }

  - name: a lost server comes back before the survivors get peers.json
    world: { consul-3: { after: { backup: { unreachable: false } } } }
    expect: { outcome: failed, step: peers, message: not certain, undone: [ stop ] }

  # everything is put back
  - name: Consul does not stop
    world: { consul-2: { after: { stop: { commands: { agents.sh: *runs } } } } }
    expect: { outcome: failed, step: stop, undone: [ stop ] }

  - name: there is no backup
    world: { consul-1: { commands: { "umask 077*tar -C*": { exit: 2 } } } }
    expect: { outcome: failed, step: backup, undone: [ stop ] }

  - name: the time of a survivor's last run cannot be moved, and a lost server comes back
    world: { consul-2: { <<: *old, refuses: last-seen }, consul-3: { after: { backup: { unreachable: false } } } }
    expect: { outcome: failed, step: last-seen, files: { consul-1: { /var/lib/consul/raft/peers.json: null } } }

  - name: neither the backup nor that move works
    world: { consul-1: { commands: { "umask 077*tar -C*": { exit: 2 } } }, consul-2: { <<: *old, refuses: last-seen } }
    expect: { outcome: failed, step: backup }

  - name: peers.json cannot be written everywhere, so it is nowhere
    world: { consul-2: { refuses: peers } }
    expect:
      outcome: failed
      step: peers
      undone: [ stop ]
      files: &nowhere { "consul-1": { /var/lib/consul/raft/peers.json: null }, "consul-2": { /var/lib/consul/raft/peers.json: null } }

  - name: Consul does not start
    world: { "consul-[1:2]": { refuses: start } }
    expect: { outcome: failed, step: start, undone: [ start, peers, stop ], files: *nowhere }

  - name: Consul cannot parse peers.json
    world:
      "consul-[1:2]":
        after: { start: { log: [ { line: "[ERROR] agent: Error starting agent: recovery failed to parse peers.json: unexpected EOF" } ] } }
    expect: { outcome: failed, step: start, undone: [ start, peers, stop ], files: *nowhere }

  - name: Consul takes peers.json for an old one and throws it away
    world:
      "consul-[1:2]":
        after: { start: { log: [ { line: "[INFO]  agent.server: deleted peers.json file (see peers.info for details)" } ] } }
    expect: { outcome: failed, step: start, undone: [ start, peers, stop ] }

  - name: Consul has not read peers.json
    world: { "consul-[1:2]": { after: { start: { log: [] } } } }
    expect: { outcome: failed, step: taken-in, message: peers.json is still there, undone: [ start, peers, stop ] }

  - name: Consul logs warnings only, and has taken peers.json in
    world: { "consul-[1:2]": { after: { start: { log: [], files: { /var/lib/consul/raft/peers.json: null } } } } }
    expect: { outcome: ok }

  # nothing can be put back any more
  - name: one of the survivors has not recovered
    world: { consul-2: { after: { start: { log: [], http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } } } }
    expect: { outcome: unknown, step: taken-in, undone: [] }

  - name: nobody is elected
    world: { "consul-[1:2]": { after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } } } }
    expect: { outcome: unknown, step: start, message: no survivor knows a leader, undone: [] }

  - name: nobody is elected, and no log says that Consul has taken peers.json in
    world: { "consul-[1:2]": { after: { start: { log: [], files: { /var/lib/consul/raft/peers.json: null }, http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } } } }
    expect: { outcome: unknown, step: start, undone: [] }

  - name: the survivors lose their leader again
    world: { "consul-[1:2]": { after: { join: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } } } }
    expect: { outcome: unknown, step: one-leader }

  - name: the survivors follow different leaders
    world: { consul-2: { after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.12:8300" } } } } } }
    expect: { outcome: unknown, step: one-leader }

  - name: a survivor knows no leader, not even when it has joined the others
    world: { consul-2: { commands: { "consul join *": {} }, after: { start: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } } } }
    expect: { outcome: unknown, step: join, message: it knows no leader }

  - name: a survivor has no vote
    world:
      "consul-[1:2]":
        after:
          start:
            http:
              "http://127.0.0.1:8500/v1/operator/raft/configuration": &no-vote
                json: { Servers: [ { Node: consul-1, Address: "10.66.0.11:8300", Voter: true }, { Node: consul-2, Address: "10.66.0.12:8300", Voter: false } ] }
    expect: { outcome: unknown, step: voters }

  - name: Raft has a survivor at an address where Consul is not
    world:
      "consul-[1:2]":
        after:
          start:
            http:
              "http://127.0.0.1:8500/v1/operator/raft/configuration":
                json: { Servers: [ { Node: consul-1, Address: "10.66.0.11:8300", Voter: true }, { Node: (unknown), Address: "10.66.0.12:8300", Voter: true } ] }
    expect: { outcome: unknown, step: voters, message: no member of the cluster }

  - name: a survivor has no vote, so that nothing can be written either
    world:
      "consul-[1:2]":
        commands: { "consul kv put refloat/canary *": { exit: 1 } }
        after: { start: { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": *no-vote } } }
    expect: { outcome: unknown, step: voters }

  - name: a key from before the outage is gone
    world: { consul-1: { commands: { "consul kv get * && echo *": { stdout: "false" } } } }
    expect: { outcome: unknown, step: old-data }

  - name: nothing can be written
    world: { consul-1: { commands: { "consul kv put refloat/canary *": { exit: 1 } } } }
    expect: { outcome: unknown, step: canary }

  - name: the newest survivor dies when all of them vote
    world: { consul-1: { after: { voters: { unreachable: true } } } }
    expect: { outcome: unknown, step: canary }

  - name: the backup is gone in the end
    world: { consul-1: { after: { canary: { files: { "/var/lib/consul.before-{{run.id}}.tar.gz": null } } } } }
    expect: { outcome: unknown, step: keep-backup }

  - name: the backup and the leader are gone in the end
    world:
      consul-1:
        after:
          canary:
            files: { "/var/lib/consul.before-{{run.id}}.tar.gz": null }
            http: { "http://127.0.0.1:8500/v1/status/leader": null }
    expect: { outcome: unknown, step: keep-backup }

  - name: each survivor's last entry is noted, also if the backup fails
    world: { consul-1: { commands: { "umask 077*tar -C*": { exit: 2 } } } }
    expect:
      outcome: failed
      files:
        consul-1: { /var/lib/consul.last-entry.json: { json: { term: 2, index: 14 } } }
        consul-2: { /var/lib/consul.last-entry.json: { json: { term: 2, index: 12 } } }

  - name: a survivor answers between two crashes
    world: { consul-2: { facts: { last_exit *: { failed: true, reason: "panic: a bad entry" } } } }
    expect: { outcome: refused, changed: [] }

  - name: a survivor has lost writes since an earlier recovery
    world:
      consul-1: { files: { /var/lib/consul.last-entry.json: '{ "term": 9, "index": 9000 }' } }
    expect: { outcome: refused, step: keeps-newest, message: refloat diagnose, changed: [] }
