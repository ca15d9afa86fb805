drill: postgres/patroni-start
title: Patroni is stopped and disabled everywhere, and only the primary has the last row
runbook: postgres/patroni-start
lab: { kit: patroni, systemd: true, hosts: { "postgres-[1:3]": { groups: [ postgres ] } } }

faults:
  - run: { hosts: "postgres-[2:3]", command: systemctl -q disable --now patroni }
  - run: { hosts: postgres-1, command: "sql \"insert into notes values ('last')\" && systemctl -q disable --now patroni" }
expect: { outcome: ok, outputs: { primary: postgres-1, started: [ postgres-1, postgres-2, postgres-3 ] } }

verify:
  - id: all-have-it
    hosts: postgres
    sudo: true
    wait: { within: 1m, until: { command: sql 'table notes', that: result.value == "last" } }
