test: postgres/cancel-query
inventory: { "db-[1:2]": { groups: [ postgres ] } }
answers: { agree: db-1 }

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
      live.sh: { stdout: 'live={"lock_queue": {"sessions": 9, "seconds": 40, "blocker": {"pid": 77, "began": "5.25"}}}' }
      "* cancel *": { stdout: "true" }
      "* blocks 77": { stdout: "false" }
  db-2: { unreachable: true }

cases:
  - name: the query is cancelled
    params: { pid: 77 }
    expect: { outcome: ok, changed: [ cancel ], commands: { db-1: [ "* cancel *77 5.25*" ] } }

  - name: another process holds the sessions up by now
    params: { pid: 76 }
    expect: { outcome: refused, step: cluster-safe, message: process 77 }

  - name: nobody waits
    world: { db-1: { commands: { live.sh: { stdout: "live={}" } } } }
    expect: { outcome: refused, step: is-due }

  - name: the operator does not agree
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: the query does not end
    world: { db-1: { commands: { "* blocks 77": { stdout: "true" } } } }
    expect: { outcome: failed, step: freed }
