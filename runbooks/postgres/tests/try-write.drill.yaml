drill: postgres/try-write
title: The primary takes a commit
runbook: postgres/try-write
lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } }
faults: []
expect: { outcome: ok, changed: [ write ] }
