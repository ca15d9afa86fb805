drill: postgres/failover
title: The primary crashes; the standby that has all rows is stopped, and is promoted
runbook: postgres/failover
params: { primary: postgres-1 }
answers: { agree: postgres-3, fence-by-hand: done }
lab: { kit: postgres, systemd: true, hosts: &three { "postgres-[1:3]": { groups: [ postgres ] } } }

faults:
  - &behind { stop: { hosts: postgres-2, service: postgresql@15-main } }
  - &rows { run: { hosts: postgres-1, command: "sql 'insert into notes select generate_series(1, 1000)'" } }
  - &received { wait: { hosts: postgres-3, until: test "$(sql 'select count(*) from notes')" = 1000 } }
  - &crash { kill: { hosts: postgres-1, process: postgres, keep_down: true } }
  - stop: { hosts: postgres-3, service: postgresql@15-main }
  - start: { hosts: postgres-2, service: postgresql@15-main }
  - { after: promote, reboot: postgres-1 }
expect:
  outcome: ok
  changed: [ fence, promote, repoint ]
  outputs: { primary: postgres-3, timeline: "2", following: [ postgres-2 ] }

verify:
  - &write { id: write, hosts: postgres-3, sudo: true, run: "timeout 60 sql 'insert into notes values (0)'" }
  - &arrives
    id: arrives
    hosts: "postgres-[2:3]"
    sudo: true
    wait: { within: 2m, until: { command: sql 'select count(*) from notes', that: result.value == "1001" } }
  - id: fenced
    hosts: postgres-1
    sudo: true
    run: |
      systemctl start postgresql@15-main || true
      if sql 'select 1'; then exit 1; fi

variants:
  - name: TLS, a password in conf.d, another port and cluster
    lab: { kit: postgres-secure, systemd: true, hosts: *three }
    faults:
      - run:
          hosts: postgres-2
          command: |
            auto=/var/lib/postgresql/15/main/postgresql.auto.conf
            grep primary_conninfo $auto | sed 's/$/ # moved\r/' >/etc/postgresql/15/shop/conf.d/standby.conf
            sed -i /primary_conninfo/d $auto
      - stop: { hosts: postgres-2, service: postgresql@15-shop }
      - *rows
      - *received
      - power_off: postgres-1
    expect: { outcome: ok, duties: [ postgres-1/fence-later ], outputs: { following: [ postgres-2 ] } }
    verify:
      - *write
      - *arrives
      - id: encrypted
        hosts: postgres-3
        sudo: true
        require:
          command: sql 'select application_name, ssl from pg_stat_replication join pg_stat_ssl using (pid)'
          that: result.value == "postgres_2|t"

  - name: .pgpass names only the old primary, and a host also has an unused cluster main
    lab: { kit: postgres-secure, systemd: true, hosts: *three }
    faults:
      - run:
          hosts: postgres-2
          command: |
            sed -i -E "s/password=''.*[0-9]{3}'' //" /var/lib/postgresql/15/main/postgresql.auto.conf
            if grep -q password= /var/lib/postgresql/15/main/postgresql.auto.conf; then exit 1; fi
            echo postgres-1:5433:replication:replicator:{{values.password}} |
              install -D -o postgres -m 600 /dev/stdin /var/lib/postgres/.pgpass
      - stop: { hosts: postgres-2, service: postgresql@15-shop }
      - *rows
      - *received
      - run: { hosts: postgres-3, command: pg_createcluster -d /var/lib/postgresql/unused 15 main -- -N }
      - kill: { hosts: postgres-1, process: postgres, keep_down: true }
    expect: { outcome: ok, outputs: { following: [ postgres-2 ] } }
    verify:
      - id: arrived
        hosts: postgres-2
        sudo: true
        require: { command: sql 'select count(*) from notes', that: result.value == "1000" }

  - name: PostgreSQL 18 with the unit of PGDG
    lab: { kit: postgres-pgdg, systemd: true, hosts: *three }
    faults:
      - stop: { hosts: postgres-2, service: postgresql-18 }
      - *rows
      - *received
      - *crash
      - { after: promote, reboot: postgres-1 }
    verify:
      - *write
      - *arrives
      - { id: fenced, hosts: postgres-1, sudo: true, run: "! systemctl -q is-active postgresql-18" }

  - name: synchronous commits go on with the other standby
    lab: &synchronous { kit: postgres-synchronous, systemd: true, hosts: *three }
    faults: [ *behind, *rows, *received, { power_off: postgres-1 } ]
    expect: { outcome: ok, skipped: [ release ] }
    verify: [ *write, *arrives ]

  - name: the disk of the primary is read-only, and a standby has a list of hosts
    lab: *synchronous
    faults:
      - *behind
      - run:
          hosts: postgres-2
          command: |
            echo "primary_conninfo = 'host=postgres-1,postgres-2,postgres-3 target_session_attrs=read-write" \
              "user=replicator application_name=postgres_2'" >>/var/lib/postgresql/15/main/postgresql.auto.conf
      - *rows
      - *received
      - *crash
      - run: { hosts: postgres-1, command: "mount -o bind,ro /var/lib/postgresql /var/lib/postgresql" }
    expect: { outcome: ok, changed: [ fence ], skipped: [ release ] }
    verify: [ *write, *arrives ]

  - name: no synchronous standby is left
    lab: *synchronous
    faults: [ *rows, *received, { power_off: "postgres-[1:2]" } ]
    expect: { outcome: ok, changed: [ release ] }
    verify: [ *write ]

  - name: the delayed standby has received most, and was restarted
    lab: { kit: postgres-delayed, systemd: true, hosts: *three }
    faults:
      - *behind
      - *rows
      - wait:
          hosts: postgres-1
          until: test "$(sql 'select flush_lsn = pg_current_wal_lsn() from pg_stat_replication')" = t
      - power_off: postgres-1
      - restart: { hosts: postgres-3, service: postgresql@15-main }
    expect: { outcome: ok, outputs: { primary: postgres-3 } }
    verify: [ *write, *arrives ]

  - name: the stopped primary has commits that no standby has
    faults: [ { stop: { hosts: "postgres-[2:3]", service: postgresql@15-main } }, *rows, *crash ]
    expect: { outcome: refused, step: safe, message: has commits that no standby has }
    verify: []

  - name: the primary is cut off from its standbys, and works
    faults: [ { partition: [ postgres-1, "postgres-[2:3]" ] } ]
    expect: { outcome: refused, step: primary-gone }
    verify: [ { <<: *write, hosts: postgres-1 } ]

  - name: repmgrd is in charge
    faults:
      - run:                   # a process of that name is all that refloat looks for
          hosts: postgres-2
          command: cp /usr/bin/tail /root/repmgrd && systemd-run -q /root/repmgrd -f /dev/null
      - power_off: postgres-1
    expect: { outcome: refused, step: in-charge, message: repmgrd is in charge }
    verify: []
