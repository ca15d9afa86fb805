drill: consul/delete-copies
title: The copy of one run is deleted, and that of another stays
runbook: consul/delete-copies
lab: { kit: consul, hosts: { consul-1: { groups: [consul_servers] } } }
params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

setup:
  - id: copies
    hosts: consul-1
    sudo: true
    run: mkdir -p /var/lib/consul.before-01mbd1ayd3a1sv1tmjs5xte9mx/raft /var/lib/consul.before-01mbd4ayd2a8001aqw9hbh0f7c
faults: []
expect: { outcome: ok, changed: [ delete ] }

verify:
  - id: only-it-is-gone
    hosts: consul-1
    sudo: true
    run: '[ "$(echo /var/lib/consul.before-*)" = /var/lib/consul.before-01mbd4ayd2a8001aqw9hbh0f7c ]'
