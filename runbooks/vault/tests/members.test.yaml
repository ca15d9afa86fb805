test: vault/members
inventory: { a: { address: 10.0.0.1 }, b: { address: 10.0.0.2 } }
params: { hosts: all }

world:
  b: { unreachable: true }
  a:
    files: { /d/vault.db: x, /d/raft/raft.db: x }
    commands:
      "*/node-id *": { stdout: id-1 }
      reach.sh *: { stdout: '{ "not_down": [] }' }
      resolve.sh *: { stdout: name address }
    facts:
      settings *: { launch: { supervisor: systemd }, values: { data_dir: /d, storages: [ { label: raft } ] } }
      raft_log *: { term: 2, index: 20, servers: [ { id: id-1, address: "10.0.0.1:8201", voter: true }, { id: id-2, address: "10.0.0.2:8201", voter: true } ] }

cases:
  - name: a server names its members
    expect:
      outcome: ok
      outputs: { servers: [ { host: a, partial: false, members: [ { id: id-1 }, { address: "10.0.0.2:8201", name: id-2 } ] } ] }

  - name: a host without it is no server
    world: { a: { facts: { settings *: { launch: { found: false } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }

  - name: a log that cannot be read tells no members
    world: { a: { facts: { raft_log *: { error: permission denied } } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true } ] } }
