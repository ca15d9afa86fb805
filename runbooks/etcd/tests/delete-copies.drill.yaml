drill: etcd/delete-copies
title: The copy of one run is deleted, and that of another stays
runbook: etcd/delete-copies
lab: { kit: etcd, hosts: { etcd-1: { groups: [etcd] } } }
params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

setup:
  - id: copies
    hosts: etcd-1
    sudo: true
    run: mkdir -p /var/lib/etcd/default.before-01mbd1ayd3a1sv1tmjs5xte9mx/raft /var/lib/etcd/default.before-01mbd4ayd2a8001aqw9hbh0f7c
faults: []
expect: { outcome: ok, changed: [ delete ] }

verify:
  - id: only-it-is-gone
    hosts: etcd-1
    sudo: true
    run: '[ "$(echo /var/lib/etcd/default.before-*)" = /var/lib/etcd/default.before-01mbd4ayd2a8001aqw9hbh0f7c ]'
