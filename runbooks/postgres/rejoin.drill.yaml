drill: postgres/rejoin
title: The old primary has a row of its own, and is rewound; TLS and passwords
runbook: postgres/rejoin
params: { server: postgres-1 }
answers: { agree: postgres-1 }
lab: { kit: postgres-secure, systemd: true, hosts: &two { "postgres-[1:2]": { groups: [ postgres ] } } }

faults:
  - run: { hosts: postgres-2, command: "sql 'select pg_promote(true, 100)' \"insert into notes values ('new')\"" }
  - run: { hosts: postgres-1, command: "sql \"insert into notes values ('only-old')\"" }
  - kill: { hosts: postgres-1, process: postgres, keep_down: true }
expect: { outcome: ok, outputs: { primary: postgres-2, by: a rewind } }

verify:
  - { id: write, hosts: postgres-2, sudo: true, run: "timeout 60 sql \"insert into notes values ('next')\"" }
  - id: arrives
    hosts: postgres-1
    sudo: true
    wait:
      within: 2m
      until:
        command: sql 'select pg_is_in_recovery()' 'select note from notes order by 1'
        parse: lines
        that: result.value == ["t", "new", "next"]
  - { id: kept, hosts: postgres-1, sudo: true, run: "grep -rq only-old /var/lib/postgresql/15/main.before-*" }

variants:
  - name: without hints it gets a new copy, with its tablespace
    lab: &plain { kit: postgres, systemd: true, hosts: *two }
    setup:
      - { id: folder, hosts: postgres, sudo: true, directory: { path: /var/space, owner: postgres, mode: "0700" } }
      - id: tablespace
        hosts: postgres-1
        sudo: true
        run: sql "create tablespace space location '/var/space'" 'create table spaced () tablespace space'
      - id: replayed
        hosts: postgres-2
        sudo: true
        wait: { within: 2m, until: { command: sql 'table spaced' } }
    expect: &copied { outcome: ok, outputs: { by: a new copy } }

  - name: the rewind lacks WAL, and it gets a new copy
    faults:
      - run: { hosts: postgres-2, command: "sql 'select pg_promote(true, 100)' \"insert into notes values ('new')\"" }
      - run:
          hosts: postgres-1
          command: |
            sql "insert into notes values ('only-old')" 'alter system set wal_keep_size = 0' 'select pg_reload_conf()'
            for _ in 1 2 3; do sql 'select pg_switch_wal()' checkpoint; done
      - stop: { hosts: postgres-1, service: postgresql@15-shop }
    expect: *copied

  - name: a standby without data takes the password of another
    lab: { kit: postgres-secure, systemd: true, hosts: &three { "postgres-[1:3]": { groups: [ postgres ] } } }
    params: { server: postgres-3, password: null }
    answers: { agree: postgres-3 }
    faults:
      - stop: { hosts: postgres-3, service: postgresql@15-shop }
      - wipe_data: { hosts: postgres-3, path: /var/lib/postgresql/15/main }
    expect: *copied
    verify:
      - id: both
        hosts: postgres-1
        sudo: true
        require:
          command: sql 'select application_name from pg_stat_replication order by 1'
          parse: lines
          that: result.value == ["postgres_2", "postgres_3"]

  - name: a damaged standby keeps its delay, and its WAL on another disk
    lab: { kit: postgres-delayed, systemd: true, hosts: *three }
    params: { server: postgres-3 }
    answers: { agree: postgres-3 }
    faults:
      - stop: { hosts: postgres-3, service: postgresql@15-main }
      - run:
          hosts: postgres-3
          command: |
            cd /var/lib/postgresql/15/main
            mv pg_wal /var/wal && ln -s /var/wal pg_wal
            mv /etc/postgresql/15/main/conf.d/delay.conf /root && cat /root/delay.conf >>postgresql.auto.conf
      - damage_data: { hosts: postgres-3, path: /var/lib/postgresql/15/main/global }
    expect: *copied
    verify:
      - id: as-before
        hosts: postgres-3
        sudo: true
        require:
          command: |
            sql 'show recovery_min_apply_delay' 'show primary_slot_name'
            readlink /var/lib/postgresql/15/main/pg_wal
          parse: lines
          that: result.value == ["1h", "postgres_3", "/var/wal"]

  - name: the primary has moved, and the standby has a URI and a unit of its own
    lab:
      kit: postgres
      systemd: true
      hosts:
        postgres-1: { groups: [ postgres ] }
        postgres-2: { groups: [ postgres ], vars: { pg_service: database } }
    params: { server: postgres-2 }
    answers: { agree: postgres-2 }
    setup:
      - id: own-unit
        hosts: postgres-2
        sudo: true
        run: |
          systemctl stop postgresql@15-main
          data=/var/lib/postgresql/15/main
          echo "primary_conninfo = 'postgresql://replicator:a%20b@10.66.0.11:5432/?application_name=two'" \
            >$data/postgresql.auto.conf
          cat >/etc/systemd/system/database.service <<END
          [Service]
          User=postgres
          ExecStart=/usr/lib/postgresql/15/bin/postgres -D $data -c config_file=/etc/postgresql/15/main/postgresql.conf
          KillSignal=SIGINT
          [Install]
          WantedBy=multi-user.target
          END
          systemctl daemon-reload
          systemctl start database
      - id: streams
        hosts: postgres-1
        sudo: true
        wait:
          within: 2m
          until: { command: sql 'select application_name from pg_stat_replication', that: result.value == "two" }
    faults: [ { new_address: { hosts: postgres-1 } } ]
    expect: { outcome: ok, skipped: [ fence, start ], outputs: { by: following } }
    verify:
      - id: all-but-the-host
        hosts: postgres-2
        sudo: true
        require:
          command: sql 'show primary_conninfo'
          that: result.value == "user=replicator password='a b' application_name=two host=10.66.1.11 port=5432"

  - name: the old primary still runs
    lab: *plain
    faults: [ { run: { hosts: postgres-2, command: "sql 'select pg_promote(true, 100)'" } } ]
    expect: { outcome: refused, step: safe, message: discard_data=true }
    verify: []
