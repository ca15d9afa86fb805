drill: postgres/patroni-failover
title: The primary is lost, and both standbys lag too much for Patroni
runbook: postgres/patroni-failover
lab: { kit: patroni, systemd: true, hosts: { "postgres-[1:3]": { groups: [ postgres ] } } }
params: { primary: postgres-1 }
answers: { agree: postgres-2 }

faults:
  - run:                       # the least rights of the manual
      hosts: postgres
      command: |
        sed -i 's|^ops .*|ops ALL=(root) NOPASSWD: /bin/sh|' /etc/sudoers
  - run:                       # only the unit's environment has the login of the API
      hosts: postgres-2
      command: |
        printf '%s\n' PATRONI_RESTAPI_USERNAME=admin "PATRONI_RESTAPI_PASSWORD=\"it's open\"" >/etc/patroni_env.conf
        systemctl restart patroni
  - wait: { hosts: postgres-2, until: "sql 'select status from pg_stat_wal_receiver' | grep streaming" }
  - drop: { from: "postgres-[2:3]", to: postgres-1, port: 5432 }
  - run:
      hosts: postgres-1
      command: |
        sql 'select pg_terminate_backend(pid) from pg_stat_replication' "insert into notes select 'only-old' from generate_series(1, 50000)"
        position=$(sql "select pg_current_wal_lsn() - '0/0'")
        timeout 50 sh -c "until [ \"\$(etcdctl get /service/shop/status --print-value-only | tr -cs 0-9 ' ' | cut -d' ' -f2)\" -ge $position ]; do sleep 0.5; done"
  - power_off: postgres-1
  - wait: { hosts: "postgres-[2:3]", timeout: 3m, until: "journalctl -u patroni | grep 'exceeds maximum replication lag'" }
expect: { outcome: ok, changed: [ promote ], outputs: { primary: postgres-2 } }

verify:
  - { id: write, hosts: postgres-2, sudo: true, run: "sql \"insert into notes values ('new')\"" }
  - id: arrives
    hosts: postgres-3
    sudo: true
    wait: { within: 2m, until: { command: sql 'table notes', that: result.value == "new" } }

variants:
  - name: Patroni is paused, the primary is lost, and the standby with the last row is stopped
    faults:
      - run: { hosts: postgres-1, command: patronictl -c /etc/patroni/config.yml pause --wait }
      - drop: { from: postgres-3, to: postgres-1, port: 5432 }
      - run:
          hosts: postgres-1
          command: |
            sql "select pg_terminate_backend(pid, 9000) from pg_stat_replication where application_name = 'postgres-3'"
            sql "insert into notes values ('last')"
      - wait: { hosts: postgres-2, until: "sql 'table notes' | grep last" }
      - power_off: postgres-1
      - run: { hosts: postgres-2, command: runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D /var/lib/postgresql/data stop }
      - wait: { hosts: postgres-2, timeout: 3m, until: 'etcdctl put ready yes && test -z "$(etcdctl get /service/shop/leader)"' }
    expect: { outcome: ok, changed: [ wake, promote ], outputs: { primary: postgres-2 } }
    verify:
      - id: arrives
        hosts: postgres-3
        sudo: true
        wait: { within: 2m, until: { command: sql 'table notes', that: result.value == "last" } }
