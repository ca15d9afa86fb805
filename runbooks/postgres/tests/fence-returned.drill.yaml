drill: postgres/fence-returned
title: The old primary runs beside the one that a failover has promoted
runbook: postgres/fence-returned
lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } }
params: { old: postgres-1 }
answers: { agree: "yes" }

faults:
  - &promote { run: { hosts: postgres-2, command: "sql 'select pg_promote(true, 100)' checkpoint" } }
  - run:
      hosts: postgres-2
      command: |
        echo '{ "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "timeline": 1 }' >/var/lib/postgresql/15/main.given-up.json
expect: { outcome: ok, changed: [ fence ], unchanged: [ postgres-2 ] }

verify:
  - { id: is-fenced, hosts: postgres-1, sudo: true, run: "! sql 'select 1'" }

variants:
  - name: somebody has promoted a standby by hand
    faults: [ *promote ]
    expect: { outcome: refused, step: is-back, unchanged: [ postgres-1, postgres-2 ] }
    verify: []
