drill: consul/cancel-quorum-loss
title: A run has left a peers.json on a stopped server
runbook: consul/cancel-quorum-loss
lab: { kit: consul, hosts: { "consul-[1:2]": { groups: [consul_servers] } } }
params: { waiting: consul-1 }

faults:
  - kill: { hosts: consul-1, process: consul, keep_down: true }
  - run: { hosts: consul-1, command: "echo '[]' >/var/lib/consul/raft/peers.json; echo '{}' >/var/lib/consul.given-up.json" }
expect: { outcome: ok, changed: [ note, peers ], unchanged: [ consul-2 ] }

verify:
  - { id: gone, hosts: consul-1, sudo: true, run: "[ ! -e /var/lib/consul/raft/peers.json ] && [ ! -e /var/lib/consul.given-up.json ]" }
