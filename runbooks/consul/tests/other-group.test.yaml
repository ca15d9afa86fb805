test: consul/failed-server-remove
inventory: { "consul-[1:3]": { groups: [discovery], address: "10.66.0.1{{n}}" } }

params: { servers: discovery, failed: consul-3 }

cases:
  - name: the servers are in a group of another name
    expect: { outcome: refused, step: cluster-safe, message: the other servers have no leader }
