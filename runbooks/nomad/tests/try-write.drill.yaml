drill: nomad/try-write
title: A server with TLS takes a write
runbook: nomad/try-write
lab: { kit: nomad-secure, hosts: { nomad-1: { groups: [nomad_servers] } } }
faults: []
expect: { outcome: ok, changed: [ write, tidy ] }
