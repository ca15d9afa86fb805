drill: vault/try-write
title: A server with TLS takes a write
runbook: vault/try-write
lab: { kit: vault, hosts: { vault-1: { groups: [vault_servers] } } }
faults: []
expect: { outcome: ok, changed: [ read-back ] }
