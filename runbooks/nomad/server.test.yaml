test: nomad/server
inventory: { "nomad-[1:2]": { groups: [nomad_servers], address: "192.168.0.{{n}}" } }

world:
  nomad-1:
    commands:
      server.sh nomad:
        stdout: |
          { "running": true, "service": "scheduler", "data_dir": "/srv/server", "region": "eu", "ip": "fd00::1",
            "rpc_port": "5647", "known": [ { "name": "nomad-2.eu", "ip": "10.0.0.2" } ] }
      "cd * wc -l*": { stdout: "1" }
  nomad-2: { unreachable: true }

cases:
  - name: a server tells its settings
    params: { hosts: nomad-1 }
    expect: { outcome: ok, outputs: { rpc_address: "[fd00::1]:5647", raft_dir: /srv/server/raft, has_data: true } }

  - name: a silent server is like the others, at the address that gossip noted
    expect:
      outcome: ok
      outputs: { rpc_address: { nomad-2: "10.0.0.2:5647" }, service: { nomad-2: scheduler } }

  - name: the servers are in two regions
    world:
      nomad-2:
        unreachable: false
        commands: { server.sh nomad: { stdout: '{ "running": true, "data_dir": "/srv/server", "region": "us" }' } }
    expect: { outcome: refused, step: one-region }
