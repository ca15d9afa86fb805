test: postgres/server
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  db-1:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "last_commit": 800, "running": true, "answers": true, "user": "postgres", "port": 5433 }
  db-2:
    commands:
      postgres.sh read: { stdout: '{ "role": "absent", "manager": "Patroni" }' }
  db-3: { unreachable: true }

cases:
  - name: each server that can be reached is read
    expect: { outcome: ok, changed: [], outputs: { names: [ db-1, db-2 ] } }

  - name: a reading that fails is no empty server
    world:
      db-1:
        commands:
          postgres.sh read: { exit: 1, stderr: no setpriv }
    expect: { outcome: refused, step: see }

  - name: the unit names the programs, the folder and the settings
    world:
      db-1:
        facts:
          settings postgres:
            launch: { service: pg, program: /usr/bin/pg_ctl, user: dba }
            values: { folder: /srv/pg, options: -i -c config_file=/etc/pg.conf }
    expect:
      outcome: ok
      outputs: { servers: [ { launch: "pg|/usr/bin/pg_ctl|/srv/pg|/etc/pg.conf|dba||" }, {} ] }

  - name: of several units none is chosen
    world:
      db-1:
        facts:
          settings postgres:
            launch: { service: pg, program: /usr/bin/pg_ctl, user: dba, others: [ pg-old ] }
            values: { folder: /srv/pg, options: -i -c config_file=/etc/pg.conf }
    expect:
      outcome: ok
      outputs: { servers: [ { launch: "*set pg_service" }, {} ] }

  - name: the error of a start is in the log of logging_collector
    world:
      db-1:
        commands:
          postgres.sh read: { stdout: '{ "role": "primary", "unit": "pg", "log_folder": "/srv/pg/log" }' }
        facts:
          last_exit pg: { failed: true, reason: code 1, lines: [ redirecting log output to logging collector process ] }
        after:
          ended: { facts: { last_exit pg: { failed: true, reason: wrong magic } } }
    expect: { outcome: ok, outputs: { servers: [ { crashed: true, why: wrong magic }, {} ] } }
