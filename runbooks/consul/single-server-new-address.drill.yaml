drill: consul/single-server-new-address
title: The only server came back at another address
runbook: consul/single-server-new-address
answers: { agree: dc1 }
# `within` is five times the p50 or more, of single runs on two cores
expect: { outcome: ok, within: 120s, changed: [ recover/peers, proof/new-data ], outputs: { failure_tolerance: 0 } }

lab:
  kit: consul
  hosts:
    consul-1: { groups: [consul_servers] }

setup:
  - { id: data, hosts: consul-1, run: consul kv put drill/7 v7 }

faults:
  - power_off: consul-1
  - new_address: { hosts: consul-1, address: 10.66.0.101 }
  - power_on: consul-1
  - wait: { hosts: consul-1, until: consul kv get drill/7 }

verify:
  - id: moved
    hosts: consul-1
    require:
      - command: consul kv get drill/7
      - { command: consul operator raft list-peers, parse: table, that: 'eq (join (pluck result.value "Address")) "10.66.0.101:8300"' }
