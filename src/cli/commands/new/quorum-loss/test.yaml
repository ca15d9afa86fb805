test: @name@
inventory:                     # simulated hosts: nothing connects to yours
  @host@-[1:3]: { groups: [ @hosts@ ], address: "10.0.0.{{n}}" }

params: { lost: "@host@-[2:3]" }
answers: { agree: @service@ }  # what the operator types

world:                         # what the hosts are like, and what changes after a step
  @host@-[1:3]:
    services: { @service@: running }
    files: { /var/lib/@service@/raft/raft.db: log }
    http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } }
    facts:
      raft_log *:
        term: 2
        index: 12
        servers: &three
          - { voter: true, id: one, address: "10.0.0.1:8300" }
          - { voter: true, id: two, address: "10.0.0.2:8300" }
          - { voter: true, id: three, address: "10.0.0.3:8300" }
    commands:
      agents.sh: { stdout: "[]" }
      "*du -sk *": { stdout: "120" }
  @host@-1:
    files: { /var/lib/@service@/node-id: one }
    commands:
      "umask 077*tar -C*": { files: { "/var/lib/@service@.before-{{run.id}}.tar.gz": backup } }
    http: { "http://127.0.0.1:8500/v1/kv/refloat/canary?raw": { body: old } }
    after:
      start:
        files: { /var/lib/@service@/raft/peers.json: null }
        http: &led { "http://127.0.0.1:8500/v1/status/leader": { json: "10.0.0.1:8300" } }
      canary: { http: { "http://127.0.0.1:8500/v1/kv/refloat/canary?raw": { body: "{{run.id}}" } } }
  @host@-[2:3]: { unreachable: true }

cases:
  - name: the survivor becomes the cluster, and the others are fenced when they come back
    expect: { outcome: ok, changed: [ peers, start ], duties: [ @host@-2/fence, @host@-3/fence ] }

  - name: a lost server that answers is fenced now
    world: { @host@-2: { unreachable: false } }
    expect: { outcome: ok, changed: [ fence-service, fence-data ], duties: [ @host@-3/fence ] }

  - name: a lost server has newer data
    world:
      @host@-2: { unreachable: false, facts: { raft_log *: { term: 2, index: 13, servers: *three } } }
    expect: { outcome: refused, step: keeps-newest, unchanged: [ @host@-1, @host@-2 ] }

  - name: the log of a lost server cannot be read
    world: { @host@-2: { unreachable: false, facts: { raft_log *: { error: permission denied } } } }
    expect: { outcome: refused, step: keeps-newest, unchanged: [ @host@-1, @host@-2 ] }

  - name: there is a leader
    world: { @host@-1: { http: *led } }
    expect: { outcome: refused, step: lost-quorum, code: symptom-absent, unchanged: [ @host@-1 ] }

  - name: nobody agrees
    answers: { agree: null }
    expect: { outcome: refused, step: agree, unchanged: [ @host@-1 ] }
