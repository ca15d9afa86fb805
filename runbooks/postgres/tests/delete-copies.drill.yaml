drill: postgres/delete-copies
title: The copy of one run is deleted, and that of another stays
runbook: postgres/delete-copies
lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } }
params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

setup:
  - id: copies
    hosts: postgres-1
    sudo: true
    run: mkdir -p /var/lib/postgresql/15/main.before-01mbd1ayd3a1sv1tmjs5xte9mx/raft /var/lib/postgresql/15/main.before-01mbd4ayd2a8001aqw9hbh0f7c
faults: []
expect: { outcome: ok, changed: [ delete ] }

verify:
  - id: only-it-is-gone
    hosts: postgres-1
    sudo: true
    run: '[ "$(echo /var/lib/postgresql/15/main.before-*)" = /var/lib/postgresql/15/main.before-01mbd4ayd2a8001aqw9hbh0f7c ]'
