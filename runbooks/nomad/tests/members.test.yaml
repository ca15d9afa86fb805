test: nomad/members
inventory: { a: { address: 10.0.0.1 }, b: { address: 10.0.0.2 } }
params: { hosts: all }

world:
  b: { unreachable: true }
  a:
    files: { /d/server/node-id: id-1 }
    commands:
      names.sh *: { stdout: "address name\n10.0.0.2:4647 two.example.eu\n" }
    facts:
      settings *: { launch: &up { running: true, supervisor: systemd }, values: { server: true, data_dir: /d } }
      raft_log *: { term: 2, index: 20, servers: [ { id: id-1, address: "10.0.0.1:4647", voter: true }, { id: id-2, address: "10.0.0.2:4647", voter: true } ] }

cases:
  - name: a server names its members
    expect:
      outcome: ok
      outputs: { servers: [ { host: a, partial: false, members: [ { id: id-1 }, { address: "10.0.0.2:4647", name: two.example } ] } ] }

  - name: a host without it is no server
    world: { a: { facts: { settings *: { launch: { found: false } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }

  - name: a log that cannot be read tells no members
    world: { a: { facts: { raft_log *: { error: permission denied } } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true } ] } }

  - name: a client is no server
    world: { a: { facts: { settings *: { launch: *up, values: { client: true, data_dir: /d } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }

  - name: a client names its servers
    world: { a: { facts: { settings *: { launch: *up, values: { client: true, data_dir: /d, servers: [ "10.0.0.2:4647" ] } } } } }
    expect: { outcome: ok, outputs: { clients: [ { host: a, servers: [ { address: 10.0.0.2 } ] } ] } }
