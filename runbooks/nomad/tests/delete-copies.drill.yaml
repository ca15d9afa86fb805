drill: nomad/delete-copies
title: The copy of one run is deleted, and that of another stays
runbook: nomad/delete-copies
lab: { kit: nomad, hosts: { nomad-1: { groups: [nomad_servers] } } }
params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

setup:
  - id: copies
    hosts: nomad-1
    sudo: true
    run: mkdir -p /var/lib/nomad/server.before-01mbd1ayd3a1sv1tmjs5xte9mx/raft /var/lib/nomad/server.before-01mbd4ayd2a8001aqw9hbh0f7c
faults: []
expect: { outcome: ok, changed: [ delete ] }

verify:
  - id: only-it-is-gone
    hosts: nomad-1
    sudo: true
    run: '[ "$(echo /var/lib/nomad/server.before-*)" = /var/lib/nomad/server.before-01mbd4ayd2a8001aqw9hbh0f7c ]'
