drill: postgres/patroni-rejoin
title: The old primary has rows of its own, and Patroni cannot make it follow
runbook: postgres/patroni-rejoin
lab: { kit: patroni, systemd: true, hosts: { "postgres-[1:3]": { groups: [ postgres ] } } }
params: { server: postgres-1 }
answers: { agree: postgres-1 }

faults:
  - drop: { from: "postgres-[2:3]", to: postgres-1, port: 5432 }
  - run:
      hosts: postgres-1
      command: |
        sql 'select pg_terminate_backend(pid) from pg_stat_replication' "insert into notes select 'only-old' from generate_series(1, 50000)"
        position=$(sql "select pg_current_wal_lsn() - '0/0'")
        timeout 50 sh -c "until [ \"\$(etcdctl get /service/shop/status --print-value-only | tr -cs 0-9 ' ' | cut -d' ' -f2)\" -ge $position ]; do sleep 0.5; done"
  - stop: { hosts: postgres-1, service: patroni }
  - heal: partitions
  - wait:
      hosts: postgres-2
      timeout: 3m
      until: patronictl -c /etc/patroni/config.yml failover --candidate postgres-2 --force; sql "insert into notes values ('new')"
  - start: { hosts: postgres-1, service: patroni }
expect: { outcome: ok, changed: [ aside ], outputs: { primary: postgres-2 } }

verify:
  - { id: follows, hosts: postgres-1, sudo: true, require: { command: sql 'table notes', that: result.value == "new" } }
  - { id: kept, hosts: postgres-1, sudo: true, run: "grep -rq only-old /var/lib/postgresql/data.before-*" }

variants:
  - name: all hosts restart, and the primary is the last to stop and to start
    faults:                    # only it has its shutdown checkpoint, and Patroni says that it follows
      - wait: { hosts: "postgres-[2:3]", until: "sql 'table notes'" }
      - stop: { hosts: "postgres-[2:3]", service: patroni }
      - stop: { hosts: postgres-1, service: patroni }
      - start: { hosts: postgres-2, service: patroni }
      - wait: { hosts: postgres-2, timeout: 3m, until: "sql \"insert into notes values ('new')\"" }
      - start: { hosts: postgres-3, service: patroni }
      - start: { hosts: postgres-1, service: patroni }
      - wait: { hosts: postgres-1, timeout: 3m, until: journalctl -u patroni | grep -q 'forked off' }
    verify:
      - { id: follows, hosts: postgres-1, sudo: true, require: { command: sql 'table notes', that: result.value == "new" } }

  - name: Patroni is paused, and a standby that was promoted by hand has taken a row
    faults:
      - run: { hosts: postgres-1, command: patronictl -c /etc/patroni/config.yml pause --wait }
      - wait: { hosts: postgres-2, until: "sql 'table notes'" }
      - run: { hosts: postgres-2, command: "sql 'select pg_promote(true, 100)' \"insert into notes values ('by-hand')\"" }
      - run:                   # only the unit's environment has the login of the API
          hosts: postgres-1
          command: printf '%s\n' PATRONI_RESTAPI_USERNAME=admin PATRONI_RESTAPI_PASSWORD=open >/etc/patroni_env.conf
    expect: { outcome: ok, changed: [ stop-server, aside, reinit ], outputs: { primary: postgres-2 } }
    verify:
      - { id: resume, hosts: postgres-2, sudo: true, run: patronictl -c /etc/patroni/config.yml resume --wait }
      - { id: write, hosts: postgres-2, sudo: true, run: "sql \"insert into notes values ('new')\"" }
      - id: follows
        hosts: postgres-1
        sudo: true
        wait: { within: 1m, until: { command: sql 'table notes', parse: lines, that: 'result.value == ["by-hand", "new"]' } }
      - { id: kept, hosts: postgres-1, sudo: true, run: "test -s /var/lib/postgresql/data.before-*/global/pg_control" }

  - name: Patroni is paused, and the named primary is the one with that row
    params: { server: postgres-2 }
    faults:
      - run: { hosts: postgres-1, command: patronictl -c /etc/patroni/config.yml pause --wait }
      - run: { hosts: postgres-2, command: "sql 'select pg_promote(true, 100)' 'create table more ()'" }
    expect: { outcome: refused, step: cluster-safe, message: discard_data }
    verify: []
