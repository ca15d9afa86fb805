test: postgres/try-write
inventory: { "db-[1:2]": { groups: [ postgres ] } }

world:
  "db-[1:2]":
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
    commands: { "true": {}, host.sh: {}, login.sh name: {}, wal.sh -n 1 -s 0/90000000 *: { stdout: "record=lsn: 0/90000000" } }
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
      live.sh: { stdout: "live={}" }
  db-2: { unreachable: true }

cases:
  - name: the primary commits
    expect: { outcome: ok, changed: [ write ] }

  - name: the commit waits for a standby
    world: { db-1: { commands: { "* commit": { exit: 1 } } } }
    expect: { outcome: failed, step: write }

  - name: no primary is in reach
    world: { db-1: { unreachable: true } }
    expect: { outcome: refused, step: leads }

  - name: no server can be reached
    world: { all: { unreachable: true } }
    expect: { outcome: refused, message: makes this host unreachable }
