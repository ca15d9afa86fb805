test: postgres/restart
inventory: { "db-[1:2]": { groups: [ postgres ] } }
answers: { agree: "yes" }

world:
  "db-[1:2]":
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
    commands: { host.sh: {}, login.sh name: {}, wal.sh -n 1 -s 0/90000000 *: { stdout: "record=lsn: 0/90000000" } }
  db-1:
    services: { pg: running }
    commands:
      "* commit": { stdout: "true" }
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          pid=10
      wal.sh: { stdout: "scan=000000010000000000000080\nrecord=lsn: 0/90000000\ncommit=lsn: 0/80000000" }
      live.sh: { stdout: "listen_addresses=localhost,10.0.0.1\nlive={}" }
      control.sh pending: {}
      unbound.sh *: &unbound { stdout: unbound=10.0.0.1 }
    after: { restart: { commands: { unbound.sh *: {} } } }
  db-2: { unreachable: true }

cases:
  - name: the primary listens again
    expect: { outcome: ok, changed: [ restart, writable ], outputs: { restarted: [ db-1 ] } }

  - name: a silent standby may have been promoted
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: it listens on all its addresses
    world: { db-1: { commands: { unbound.sh *: {} } } }
    expect: { outcome: refused, step: is-due }

  - name: its settings on disk have changed
    world: { db-1: { commands: { control.sh pending: { stdout: "pg_hba.conf:7" } } } }
    expect: { outcome: refused, step: same-settings, changed: [] }

  - name: the restart does not help
    world: { db-1: { after: { restart: { commands: { unbound.sh *: *unbound } } } } }
    expect: { outcome: failed, step: listens }
