drill: etcd/try-write
title: A server with TLS takes a write
runbook: etcd/try-write
lab: { kit: etcd-secure, hosts: { etcd-1: { groups: [etcd] } } }
faults: []
expect: { outcome: ok, changed: [ write ] }
