test: consul/add-servers
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

params: { new: consul-3 }

world:
  consul_servers:
    files: { /var/log/consul/current: "", /var/lib/consul/raft/raft.db: x, /var/lib/consul/node-id: "" }
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": &leader { json: "10.66.0.11:8300" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1, Version: 1.8.7 } } }
      "http://127.0.0.1:8500/v1/operator/raft/configuration":
        json: { Servers: [ { Address: "10.66.0.11:8300", Voter: true }, { Address: "10.66.0.12:8300", Voter: true }, { Address: "10.66.0.13:8300", Voter: true } ] }
    commands:
      "case *": { exit: 1 }
      "consul kv put refloat/canary/*": {}
      consul kv delete *: {}
      "consul kv get -stale refloat/canary/*": { exit: 1 }
      "[ ! -e /var/lib/consul ] || mv *": { files: { /var/lib/consul: null } }
      "[ ! -e /var/lib/consul/node-id ] || sync *": {}
      "consul join *": {}
      consul version: { stdout: "Consul v1.8.7\n" }
      consul validate /etc/consul.d: {}
    after: { new-data: { commands: { "consul kv get -stale refloat/canary/*": { stdout: "{{run.id}}" } } } }
  consul-3:                    # it has never run
    files: { /var/lib/consul/raft/raft.db: null, /var/lib/consul/node-id: null }
    services: { consul: stopped }
    http: { "http://127.0.0.1:8500/v1/status/leader": &nobody { json: "" } }
    after:
      start: { log: [ { after: 1s, line: "==> Consul agent running!" } ] }
      join: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } }

cases:
  - name: it joins, gets all data, and votes
    expect: { outcome: ok, changed: [ folder, start, join ], commands: { consul-3: [ "consul join 10.66.0.11:8301" ] } }

  - name: nightly check of a datacenter that is whole has nothing to add
    mode: check
    world: { consul-3: { files: { /var/lib/consul/raft/raft.db: x }, http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: ok, absent: [ is-new ] }

  - name: it has data already
    world: { consul-3: { files: { /var/lib/consul/raft/raft.db: x } } }
    expect: { outcome: refused, step: is-new, message: see consul/failed-server-rejoin }

  - name: it follows a leader already
    world: { consul-3: { http: { "http://127.0.0.1:8500/v1/status/leader": *leader } } }
    expect: { outcome: refused, step: is-new, message: already has a leader }

  - name: nobody leads
    world: { "consul-[1:2]": { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } } }
    expect: { outcome: refused, step: cluster-safe, message: could form a cluster of their own }

  - name: the servers are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, step: cluster-safe, message: not in datacenter dc2 }

  - name: its configuration names another datacenter
    world: { consul-3: { facts: { settings consul agent: { values: { datacenter: dc2 } } } } }
    expect: { outcome: refused, step: cluster-safe, message: servers of datacenter dc1 and dc2 }

  - name: it would elect itself
    world: { consul-3: { facts: { settings consul agent: { values: { datacenter: dc1, bootstrap: true } } } } }
    expect: { outcome: refused, step: cluster-safe, message: start a second cluster }

  - name: its Consul is older
    world: { consul-3: { commands: { consul version: { stdout: "Consul v1.8.6\n" } } } }
    expect: { outcome: refused, step: cluster-safe, message: an older version of Consul }

  - name: Consul does not accept its configuration
    world: { consul-3: { commands: { consul validate /etc/consul.d: { exit: 1, stdout: "Config validation failed: unknown key" } } } }
    expect: { outcome: refused, step: safe, message: rejects the configuration }

  - name: only the data folder is missing in its configuration
    world: { consul-3: { commands: { consul validate /etc/consul.d: { exit: 1, stdout: "Config validation failed: data_dir cannot be empty" } } } }
    expect: { outcome: ok }

  - name: Consul does not start
    world: { consul-3: { after: { start: { log: [ { line: "==> Error starting agent" } ] } } } }
    expect: { outcome: failed, step: start, undone: [ start, folder ] }

  - name: it does not find the others
    world: { consul-3: { after: { join: { http: { "http://127.0.0.1:8500/v1/status/leader": *nobody } } } } }
    expect: { outcome: failed, step: led, undone: [] }

  - name: it does not get a vote
    world: { consul-3: { http: { "http://127.0.0.1:8500/v1/operator/raft/configuration": { json: { Servers: [] } } } } }
    expect: { outcome: failed, step: votes, undone: [] }

  - name: a server without its volume is not new
    world: { consul-3: { facts: { volume *: { unmounted: /var/lib/consul } } } }
    expect: { outcome: refused, step: cluster-safe, message: is not mounted }

  - name: its new ID survives a loss of power
    expect: { outcome: ok, commands: { consul-3: [ "*sync */node-id" ] } }
