test: postgres/server
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  "db-[1:3]":
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
    commands: { host.sh: {}, login.sh name: {} }
  db-1:
    commands:
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          pid=10
          port=5433
          listen_addresses=*
      live.sh: { stdout: "live={}" }
      wal.sh: { stdout: "scan=000000010000000000000080\nrecord=lsn: 0/90000000\ncommit=lsn: 0/80000000" }
  db-2:
    commands: { host.sh: { stdout: patroni=/etc/patroni.yml } }
    facts: { settings postgres: { values: { folder: null } } }
  db-3: { unreachable: true }

cases:
  - name: each server that can be reached is read
    expect: { outcome: ok, changed: [], outputs: { names: [ db-1, db-2 ] } }

  - name: a reading that fails is no empty server
    world: { db-1: { commands: { files.sh: { exit: 1, stderr: no setpriv } } } }
    expect: { outcome: refused, step: cluster-safe, message: no setpriv }

  - name: the unit names the programs, the folder and the settings
    world:
      db-1:
        facts:
          settings postgres:
            launch: { service: pg, program: /usr/bin/pg_ctl, user: dba }
            values: { folder: /srv/pg, options: "-i -c config_file=/etc/pg.conf" }
    expect: { outcome: ok, outputs: { servers: [ { launch: "pg|/usr/bin/pg_ctl|/srv/pg|/etc/pg.conf|dba||" }, {} ] } }

  - name: of several units none is chosen
    world:
      db-1:
        facts:
          settings postgres:
            launch: { service: pg, program: /usr/bin/pg_ctl, user: dba, others: [ pg-old ] }
            values: { folder: /srv/pg, options: "-i -c config_file=/etc/pg.conf" }
    expect: { outcome: ok, outputs: { servers: [ { launch: "*set pg_service" }, {} ] } }

  - name: the error of a start is in the log of logging_collector
    world:
      db-1:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              logging_collector=on
              log_directory=log
              listen_addresses=*
          wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
        facts:
          last_exit pg:
            failed: true
            reason: wrong magic
            lines: [ redirecting log output to logging collector process ]
    expect: { outcome: ok, outputs: { servers: [ { crashed: true, why: wrong magic }, {} ] } }
