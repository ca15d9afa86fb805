drill: consul/try-write
title: A server with TLS takes a write
runbook: consul/try-write
lab: { kit: consul-secure, hosts: { consul-1: { groups: [consul_servers] } } }
faults: []
expect: { outcome: ok, changed: [ write ] }
