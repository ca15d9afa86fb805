test: consul/try-write
inventory:
  "consul-[1:3]": { groups: [consul_servers], address: "10.66.0.1{{n}}", vars: { consul_log: /var/log/consul/current } }

world:
  consul_servers:
    services: { consul: running }
    http: { "http://127.0.0.1:8500/v1/status/leader": { json: "10.66.0.11:8300" } }
    commands: { "true": {}, "consul kv put refloat/try-write *": {} }

cases:
  - name: one server writes, while another is silent
    world: { consul-1: { unreachable: true } }
    expect: { outcome: ok, changed: [ write ], unchanged: [ consul-3 ] }

  - name: the write fails
    world: { consul_servers: { commands: { "consul kv put refloat/try-write *": { exit: 1 } } } }
    expect: { outcome: failed, step: write }

  - name: nobody leads
    world: { consul_servers: { http: { "http://127.0.0.1:8500/v1/status/leader": { json: "" } } } }
    expect: { outcome: refused, step: leads }

  - name: no server can be reached
    world: { all: { unreachable: true } }
    expect: { outcome: refused, message: makes this host unreachable }
