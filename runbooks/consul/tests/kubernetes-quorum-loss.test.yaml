test: consul/kubernetes-quorum-loss
inventory:
  "consul-server-[0:4]":
    { groups: [ consul_servers ], address: "10.77.0.1{{n}}", vars: { consul_log: /log, claim: "data-{{host.name}}" } }

params: { lost: "consul-server-[2:4]", canary_key: app/key }
answers: { agree: dc1 }

world:
  "consul-server-[0:4]":
    files: { /consul/data/raft/peers.info: help, /log: "" }
    http:
      "http://127.0.0.1:8500/v1/status/leader": { body: '""' }
      "http://127.0.0.1:8500/v1/status/peers":
        json: [ "10.77.0.13:8300", "10.77.0.14:8300", "10.77.0.10:8300", "10.77.0.11:8300", "10.77.0.12:8300" ]
    facts: { settings consul agent: { values: { datacenter: dc1 } } }
    commands:
      "read -r boot*": { stdout: "pid = 26\nbegan = boot.1000\n" }
      "consul members -detailed*hostname*": { stdout: "10.77.0.10\n" }
      "consul members -detailed*tr *": { stdout: "acls=0\ndc=dc1\nid=x\nport=8300\nraft_vsn=3\n" }
      "consul members -status=alive*": { stdout: "Node\nconsul-server-0\nconsul-server-1\n" }
      raft.sh:
        stdout: |
          { "term": 2, "index": 12, "leader": "", "servers": [
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000000", "address": "10.77.0.10:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.77.0.11:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.77.0.12:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.77.0.13:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000004", "address": "10.77.0.14:8300" } ] }
      holds.sh * key *: { stdout: "yes" }
      "du -sk *": { stdout: "120\n" }
      "folder=$HOME*": {}
      "kill -INT 26": {}
      "[ ! -e /consul/data/raft/peers.json ]": &kept { exit: 1 }
    after:
      restart:                 # another process, in the same pod
        log:
          - { after: 100ms, line: "[INFO]  agent.server: found peers.json file, recovering Raft configuration..." }
          - { after: 120ms, line: "[INFO]  agent.server: deleted peers.json file after successful recovery" }
        http: &led { "http://127.0.0.1:8500/v1/status/leader": { body: '"10.77.0.10:8300"' } }
        commands:
          "[ ! -e /consul/data/raft/peers.json ]": {}     # it is taken in
          "read -r boot*": &anew { stdout: "pid = 26\nbegan = boot.2000\n" }
          raft.sh: &recovered
            stdout: |
              { "term": 3, "index": 15, "leader": "10.77.0.10:8300", "servers": [
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000000", "address": "10.77.0.10:8300" },
                { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.77.0.21:8300" } ] }

  consul-server-0:             # it has the newest data
    files: { /consul/data/node-id: 8f9a7f7c-0000-4000-8000-000000000000 }
    commands:
      raft.sh:
        stdout: |
          { "term": 2, "index": 14, "leader": "", "servers": [
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000000", "address": "10.77.0.10:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.77.0.11:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.77.0.12:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.77.0.13:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000004", "address": "10.77.0.14:8300" } ] }
      "umask 077*tar *": { files: { "/consul/data/before-{{run.id}}.tar.gz": backup } }
      "consul kv get * && echo *": { stdout: "true" }
      "consul kv put refloat/canary *": {}
    after:
      canary: { commands: { consul kv get refloat/canary: { stdout: "{{run.id}}" } } }
  consul-server-1:             # it came back with another address than Raft and the inventory have
    files: { /consul/data/node-id: 8f9a7f7c-0000-4000-8000-000000000001 }
    commands: { "consul members -detailed*hostname*": { stdout: "10.77.0.21\n" } }
  "consul-server-[2:4]": { unreachable: true, files: { /consul/data/node-id: 8f9a7f7c-0000-4000-8000-000000000002 } }

cases:
  - name: two survivors recover together, one of them at another address
    expect:
      outcome: ok
      files:
        consul-server-0: &two
          /consul/data/raft/peers.json:
            json:
              - { id: 8f9a7f7c-0000-4000-8000-000000000000, address: "10.77.0.10:8300", non_voter: false }
              - { id: 8f9a7f7c-0000-4000-8000-000000000001, address: "10.77.0.21:8300", non_voter: false }
        consul-server-1: *two

  - name: ACLs are on, and a survivor that was restarted knows no token
    world:
      "consul-server-[0:1]":
        commands:
          "consul members -detailed*tr *": { stdout: "" }
          "consul members -status=alive*": { stdout: "" }
          raft.sh: { stdout: "{}" }
    expect: { outcome: ok }

  - name: the datacenter of a survivor that knows no token is read from its configuration
    params: { datacenter: dc1 }
    world: { consul-server-1: { facts: { settings consul agent: { values: { datacenter: paris } } }, commands: { "consul members -detailed*tr *": { stdout: "" } } } }
    expect: { outcome: refused, step: safe, message: not in datacenter dc1 }

  - name: a survivor restarts and leads before the other does
    world: { consul-server-0: { after: { peers: { http: *led, commands: { "read -r boot*": *anew, raft.sh: *recovered, "[ ! -e /consul/data/raft/peers.json ]": {} } } } } }
    expect: { outcome: ok }

  - name: the canary key has a typo
    world: { "consul-server-[0:1]": { commands: { holds.sh * key *: { stdout: "no" } } } }
    expect: { outcome: refused, step: safe, message: no survivor has the key app/key }

  - name: no canary key is needed
    params: { canary_key: null }
    expect: { outcome: ok, skipped: [ old-data ] }

  - name: the log shows nothing of the recovery, which is no failure
    world: { "consul-server-[0:1]": { after: { restart: { log: [] } } } }
    expect: { outcome: ok }

  - name: a container is held back for longer than Kubernetes waits, and nothing is undone
    world: { consul-server-1: { after: { restart: { unreachable: true } } } }
    expect: { outcome: unknown, step: restart, undone: [] }

  - name: Consul is restarted and does not take peers.json in, and nothing is undone
    world: { "consul-server-[0:1]": { after: { restart: { commands: { "[ ! -e /consul/data/raft/peers.json ]": *kept } } } } }
    expect: { outcome: unknown, step: restart, undone: [], files: { consul-server-0: *two, consul-server-1: *two } }

  - name: a large data folder is kept on its volume only
    world: { consul-server-0: { commands: { "du -sk *": { stdout: "262144\n" } } } }
    expect: { outcome: ok, skipped: [ keep-backup ] }

  # there is nothing to recover
  - name: nightly check on a healthy datacenter is ready with nothing to recover
    mode: check
    world: { "consul-server-[0:4]": { unreachable: false, http: *led } }
    expect: { outcome: ok, absent: [ lost-quorum ], would_change: [ peers ] }

  - name: a leader still exists
    world: { consul-server-1: { http: *led } }
    expect: { outcome: refused, step: lost-quorum, message: there is still a leader }

  - name: the survivors are a majority
    params: { lost: "consul-server-[3:4]" }
    world: { consul-server-2: { unreachable: false } }
    expect: { outcome: refused, step: lost-quorum, message: majority }

  - name: a pod that is said to be lost runs
    world: { consul-server-3: { unreachable: false } }
    expect: { outcome: refused, step: lost-quorum, message: runs }

  - name: a lost server is back in a pod with another address
    world:
      consul-server-1:
        commands:
          "consul members -status=alive*": { stdout: "Node\nconsul-server-1\nconsul-server-3\n" }
    expect: { outcome: refused, step: lost-quorum, message: still sees a lost server }

  # these are not the processes that were planned for
  - name: a survivor is rescheduled while the operator reads
    world: { consul-server-1: { after: { agree: { commands: { "read -r boot*": *anew } } } } }
    expect:
      outcome: failed
      step: peers
      message: restarted on a survivor
      files: &nowhere { consul-server-0: { /consul/data/raft/peers.json: null }, consul-server-1: { /consul/data/raft/peers.json: null } }

  - name: a leader is elected when peers.json is written, so it goes again
    world:
      consul-server-1:
        after:
          peers:
            commands:
              raft.sh:
                stdout: |
                  { "term": 3, "index": 15, "leader": "10.77.0.12:8300", "servers": [
                    { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.77.0.11:8300" },
                    { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.77.0.12:8300" },
                    { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000003", "address": "10.77.0.13:8300" } ] }
    expect: { outcome: failed, step: restart, message: there is still a leader, undone: [ peers ], files: *nowhere }

  # it is not safe
  - name: node-id is no id
    world: { consul-server-0: { files: { /consul/data/node-id: "" } } }
    expect: { outcome: refused, step: see }

  - name: peers.info is missing
    world: { consul-server-0: { files: { /consul/data/raft/peers.info: null } } }
    expect: { outcome: refused, step: safe, message: peers.info is missing }

  - name: a Raft log is empty
    world: { consul-server-1: { commands: { raft.sh: { stdout: '{ "term": 0, "index": 0, "servers": [] }' } } } }
    expect: { outcome: refused, step: safe, message: Raft log is empty }

  - name: a survivor is a copy of another
    world: { consul-server-1: { files: { /consul/data/node-id: 8f9a7f7c-0000-4000-8000-000000000000 } } }
    expect: { outcome: refused, step: safe, message: the same node-id }

  - name: the survivors are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, step: safe, message: not in datacenter dc2 }

  - name: the survivors speak another Raft protocol
    params: { raft_protocol: 2 }
    expect: { outcome: refused, step: safe, message: does not use Raft protocol 2 }

  - name: the survivors do not agree who the servers are
    world: { consul-server-1: { http: { "http://127.0.0.1:8500/v1/status/peers": { json: [ "10.77.0.11:8300" ] } } } }
    expect: { outcome: refused, step: safe, message: different Raft configurations }

  - name: a survivor has another node-id than the Raft configuration says
    world: { consul-server-1: { files: { /consul/data/node-id: aaaaaaaa-0000-4000-8000-000000000001 } } }
    expect: { outcome: refused, step: safe, message: not in the Raft configuration }

  - name: the inventory lacks a pod
    world:
      "consul-server-[0:1]":
        http: { "http://127.0.0.1:8500/v1/status/peers": { json: [ "a:1", "b:1", "c:1", "d:1", "e:1", "f:1" ] } }
    expect: { outcome: refused, step: safe, message: more servers than the inventory }

  - name: the notes of refloat would go with the container
    world: { consul-server-1: { commands: { "folder=$HOME*": { exit: 1 } } } }
    expect: { outcome: refused, step: safe, message: HOME is on no volume }

  - name: the volume has no room for a backup
    world: { consul-server-0: { commands: { "du -sk *": { stdout: "100000000\n" } } } }
    expect: { outcome: refused, step: safe, message: not enough disk space for the backup }

  - name: the operator does not agree
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree }

  - name: a leader is elected while the operator reads
    world: { consul-server-1: { after: { agree: { http: *led } } } }
    expect: { outcome: failed, step: peers, message: there is still a leader, files: *nowhere }

  # something fails
  - name: there is no backup
    world: { consul-server-0: { commands: { "umask 077*tar *": { exit: 2 } } } }
    expect: { outcome: failed, step: backup, files: *nowhere }

  - name: peers.json cannot be written everywhere, so it is nowhere
    world: { consul-server-1: { refuses: peers } }
    expect: { outcome: failed, step: peers, files: *nowhere }

  - name: nobody is elected
    world: { "consul-server-[0:1]": { after: { restart: { http: { "http://127.0.0.1:8500/v1/status/leader": { body: '""' } } } } } }
    expect: { outcome: unknown, step: one-leader, undone: [] }

  - name: peers.json cannot be parsed
    world: { consul-server-0: { after: { restart: { log: [ { after: 1s, line: "recovery failed to parse peers.json: unexpected EOF" } ], commands: { "[ ! -e /consul/data/raft/peers.json ]": *kept } } } } }
    expect: { outcome: unknown, step: restart, code: log-forbidden, undone: [] }

  - name: the survivors follow different leaders
    world:
      consul-server-1:
        after:
          restart: { http: { "http://127.0.0.1:8500/v1/status/leader": { body: '"10.77.0.21:8300"' } } }
    expect: { outcome: unknown, step: one-leader }

  - name: a survivor has no vote
    world:
      "consul-server-[0:1]":
        after:
          restart:
            commands:
              raft.sh:
                stdout: |
                  { "term": 3, "index": 15, "leader": "10.77.0.10:8300", "servers": [
                    { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000000", "address": "10.77.0.10:8300" },
                    { "voter": false, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.77.0.21:8300" } ] }
    expect: { outcome: unknown, step: voters }

  - name: a key from before the outage is gone
    world: { consul-server-0: { commands: { "consul kv get * && echo *": { stdout: "false" } } } }
    expect: { outcome: unknown, step: old-data }
