drill: postgres/patroni-start
title: Patroni is stopped and disabled everywhere, and only the primary has the last row
runbook: postgres/patroni-start
lab: { kit: patroni, systemd: true, hosts: { "postgres-[1:3]": { groups: [ postgres ] } } }

faults:
  - run: { hosts: "postgres-[2:3]", command: systemctl -q disable --now patroni }
  - run: { hosts: postgres-1, command: "sql \"insert into notes values ('last')\" && systemctl -q disable --now patroni" }
  - run:                       # only the unit's environment names the store
      hosts: postgres
      command: |
        sed -n 's/^  hosts: /PATRONI_ETCD3_HOSTS=/p' /etc/patroni/config.yml >/etc/patroni_env.conf
        sed -i '/^etcd3:/,+1d' /etc/patroni/config.yml
expect: { outcome: ok, outputs: { primary: postgres-1, started: [ postgres-1, postgres-2, postgres-3 ] } }

verify:
  - id: all-have-it
    hosts: postgres
    sudo: true
    wait: { within: 1m, until: { command: sql 'table notes', that: result.value == "last" } }

variants:
  - name: Patroni is paused, and the primary is reset with a row that no standby has
    faults:
      - run: { hosts: postgres-1, command: patronictl -c /etc/patroni/config.yml pause --wait }
      - run: { hosts: postgres-3, command: runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D /var/lib/postgresql/data stop }
      - drop: { from: postgres-2, to: postgres-1, port: 5432 }
      - run:
          hosts: postgres-1
          command: sql 'select pg_terminate_backend(pid, 9000) from pg_stat_replication' "insert into notes values ('last')"
      - run:                   # only the unit's environment has the login of the API
          hosts: postgres-1
          command: printf '%s\n' PATRONI_RESTAPI_USERNAME=admin PATRONI_RESTAPI_PASSWORD=open >/etc/patroni_env.conf
      - power_off: postgres-1
      - heal: partitions
      - power_on: postgres-1
      - wait: { hosts: postgres-1, timeout: 3m, until: "journalctl -b -u patroni | grep 'PAUSE: postgres is not running'" }
    expect: { outcome: ok, changed: [ wake-primary, wake-standbys ], outputs: { primary: postgres-1, started: [ postgres-1, postgres-3 ] } }
    verify:
      - id: resume
        hosts: postgres-1
        sudo: true
        run: env $(cat /etc/patroni_env.conf) patronictl -c /etc/patroni/config.yml resume --wait
      - { id: write, hosts: postgres-1, sudo: true, run: "sql \"insert into notes values ('new')\"" }
      - id: all-have-both
        hosts: postgres
        sudo: true
        wait: { within: 1m, until: { command: sql 'table notes', parse: lines, that: 'result.value == ["last", "new"]' } }
