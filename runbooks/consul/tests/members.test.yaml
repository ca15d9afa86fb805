test: consul/members
inventory: { a: { address: 10.0.0.1 }, b: { address: 10.0.0.2 } }
params: { hosts: all }

world:
  b: { unreachable: true }
  a:
    files: { /d/raft/raft.db: x }
    services: { consul: running }
    commands:
      consul version: { stdout: "Consul v1.20.1\n" }
      gossip.sh *: { exit: 1 }
      names.sh *: { stdout: "address name\n10.0.0.2:8300 two\n" }
    facts:
      settings *: { launch: &up { running: true }, values: { server: true, data_dir: /d } }
      raft_log *: { term: 2, index: 20, servers: [ { id: id-1, address: "10.0.0.1:8300", voter: true }, { id: id-2, address: "10.0.0.2:8300", voter: true } ] }

cases:
  - name: a server names its members
    expect:
      outcome: ok
      outputs: { servers: [ { host: a, partial: false, members: [ { id: id-1, name: null }, { address: "10.0.0.2:8300", name: two } ] } ] }

  - name: a host without it is no server
    world: { a: { facts: { settings *: { launch: { found: false } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }

  - name: a log that cannot be read tells no members
    world: { a: { facts: { raft_log *: { error: permission denied } } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true } ] } }

  - name: a client agent is no server
    world: { a: { files: { /d/raft/raft.db: null }, facts: { settings *: { launch: *up, values: { data_dir: /c } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }
