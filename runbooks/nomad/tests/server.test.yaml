test: nomad/server
inventory: { "nomad-[1:2]": { groups: [nomad_servers], address: "192.168.0.{{n}}" } }

world:
  nomad_servers:
    files: { /srv/server/node-id: ID-1 }
    commands:
      gossip.sh *: { stdout: "nomad-2.eu 10.0.0.2:4648\nnomad-2.us 10.9.0.2:4648\nnomad-1.eu 10.0.0.1:4648\n" }
    facts:
      raft_log *: { term: 2, index: 20 }
  nomad-1:
    facts:
      settings *:
        launch: &runs { running: true, supervisor: systemd, service: scheduler }
        values: { server: true, data_dir: /srv, region: eu, gossip: "[fd00::1]:5648", rpc_port: "5647" }
  nomad-2: { unreachable: true }

cases:
  - name: a server tells its settings
    params: { hosts: nomad-1 }
    expect:
      outcome: ok
      outputs: { rpc_address: "[fd00::1]:5647", raft_dir: /srv/server/raft, has_data: true, node_id: id-1 }

  - name: a silent server is like the others, at the address that gossip noted
    expect:
      outcome: ok
      outputs: { rpc_address: { nomad-2: "10.0.0.2:5647" }, service: { nomad-2: scheduler } }

  - name: the servers are in two regions
    world:
      nomad-2:
        unreachable: false
        facts: { settings *: { launch: *runs, values: { server: true, data_dir: /srv, region: us } } }
    expect: { outcome: refused, step: cluster-safe }

  - name: a later `false` switches nothing off
    params: { hosts: nomad-1 }
    world:
      nomad-1:
        facts:
          settings *:
            launch: *runs
            values: { server: false, server_on: &both [ "true", "false" ], acls_on: *both, https_on: *both, data_dir: /srv }
    expect: { outcome: ok, outputs: { is_server: true, acls: true, addr: "https://127.0.0.1:4646" } }

  - name: the API has a name, and RPC is advertised on another port
    params: { hosts: nomad-1 }
    world:
      nomad-1:
        commands: { getent nomad.example: { stdout: "10.2.0.1" } }
        facts:
          settings *:
            launch: *runs
            addresses: &two [ { interface: eth0, ip: 10.0.0.1 }, { interface: eth1, ip: 10.1.0.1 } ]
            values: { server: true, data_dir: /srv, gossip: 10.1.0.1, api: nomad.example, advertised_rpc: "x:7" }
    expect: { outcome: ok, outputs: { own_rpc_address: "10.1.0.1:7", addr: "http://10.2.0.1:4646" } }

  - name: of two addresses, that one counts which gossip noted
    params: { hosts: nomad-1 }
    world:
      nomad-1:
        facts:
          settings *:
            { launch: *runs, hostname: nomad-1, addresses: *two, values: { server: true, data_dir: /srv, region: eu } }
    expect: { outcome: ok, outputs: { own_rpc_address: "10.0.0.1:4647" } }

  - name: an empty folder proves nothing if a file of the settings cannot be read
    params: { hosts: nomad-1 }
    world:
      nomad-1:
        facts:
          settings *:
            { error: "typo.hcl, line 1", launch: *runs, values: { server: true, data_dir: /srv, gossip: 10.0.0.1 } }
          raft_log *: { index: 0 }
    expect:
      outcome: ok
      outputs: { has_data: null, own_rpc_address: null, raft_dir: /srv/server/raft, settings_error: "typo.hcl*" }

  - name: a client is no server
    params: { hosts: nomad-1 }
    world:
      nomad-1: { facts: { settings *: { launch: *runs, values: { data_dir: /srv } } } }
    expect: { outcome: ok, outputs: { is_server: false, running: false, service: nomad } }
