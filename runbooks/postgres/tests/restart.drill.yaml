drill: postgres/restart
title: The primary starts before its address exists
runbook: postgres/restart
lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } }

faults:
  - run: &late
      hosts: postgres-1
      command: |
        echo "listen_addresses = 'localhost,10.66.0.11,10.66.1.11'" >/etc/postgresql/15/main/conf.d/listen.conf
        systemctl restart postgresql@15-main
        ip address add 10.66.1.11/32 dev lo
expect: { outcome: ok, outputs: { restarted: [ postgres-1 ] } }

verify:
  - { id: listens, hosts: postgres-1, sudo: true, run: /usr/lib/postgresql/15/bin/pg_isready -h 10.66.1.11 }

variants:
  - name: pg_hba.conf has a typo
    faults:
      - run: *late
      - run: { hosts: postgres-1, command: echo 'host all all nonsense' >>/etc/postgresql/15/main/pg_hba.conf }
    expect: { outcome: refused, step: cluster-safe, message: pg_hba.conf }
    verify: [ { id: serves, hosts: postgres-1, sudo: true, run: sql 'select 1' } ]
