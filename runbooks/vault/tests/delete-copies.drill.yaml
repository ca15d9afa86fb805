drill: vault/delete-copies
title: The copy of one run is deleted, and that of another stays
runbook: vault/delete-copies
lab: { kit: vault, hosts: { vault-1: { groups: [vault_servers] } } }
params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

setup:
  - id: copies
    hosts: vault-1
    sudo: true
    run: mkdir -p /var/lib/vault.before-01mbd1ayd3a1sv1tmjs5xte9mx/raft /var/lib/vault.before-01mbd4ayd2a8001aqw9hbh0f7c
faults: []
expect: { outcome: ok, changed: [ delete ] }

verify:
  - id: only-it-is-gone
    hosts: vault-1
    sudo: true
    run: '[ "$(echo /var/lib/vault.before-*)" = /var/lib/vault.before-01mbd4ayd2a8001aqw9hbh0f7c ]'
