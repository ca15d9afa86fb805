test: postgres/start
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  "db-[1:3]":
    services: { pg: stopped }
    commands:
      control.sh leads: { stdout: "false" }
      "* catch_up *": { stdout: "true" }
      "* commit": { stdout: "true" }
      host.sh: {}
      login.sh name: {}
      wal.sh -n 1 -s 0/10000000 *: { stdout: "record=lsn: 0/10000000" }
      wal.sh -n 1 -s 0/50000000 *: { stdout: "record=lsn: 0/50000000" }
      wal.sh -n 1 -s 0/80000000 *: { stdout: "record=lsn: 0/80000000" }
      wal.sh -n 1 -s 0/90000000 *: { stdout: "record=lsn: 0/90000000" }
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
  db-1:
    commands:
      files.sh: &stopped-primary
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          listen_addresses=*
      wal.sh: { stdout: "scan=000000010000000000000080\nrecord=lsn: 0/90000000\ncommit=lsn: 0/80000000" }
  db-2:
    commands:
      files.sh: &stopped-standby
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          has=standby.signal
          Database cluster state=shut down in recovery
          Database system identifier=7
          listen_addresses=*
      wal.sh: &timeline-1-to-90
        stdout: |
          scan=000000010000000000000010
          record=lsn: 0/90000000
          commit=lsn: 0/10000000
      login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    after:
      start-standbys:
        commands:
          files.sh: &running-standby
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database system identifier=7
              pid=10
              listen_addresses=*
          live.sh: { stdout: 'live={"streaming": true}' }
          wal.sh: *timeline-1-to-90
          login.sh upstream: &from-db-1-answering { stdout: "name=s\nupstream=db-1\nanswers=yes" }
  db-3:
    commands:
      files.sh: *running-standby
      live.sh: { stdout: "live={}" }
      wal.sh: *timeline-1-to-90
      login.sh upstream: { stdout: "name=s\nupstream=db-1" }

cases:
  - name: the primary and a standby are started
    expect: { outcome: ok, changed: [ start-primary, writable, follows ], outputs: { started: [ db-1, db-2 ] } }

  - name: an old primary stays stopped beside the new one
    world:
      db-2: { commands: { login.sh upstream: { stdout: "name=s\nupstream=db-3" } } }
      db-3:
        commands:
          control.sh leads: { stdout: "true" }
          files.sh: &running-primary
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              pid=10
              listen_addresses=*
          wal.sh: &timeline-2-to-99-commit-80
            stdout: |
              oldest=000000020000000000000050
              scan=000000020000000000000080
              record=lsn: 0/99000000
              commit=lsn: 0/80000000
              fork=1 0/95000000
    expect: { outcome: ok, skipped: [ start-primary ], outputs: { primary: db-3, started: [ db-2 ] } }

  - name: of two stopped primaries the later one is started
    world: { db-3: { commands: { files.sh: *stopped-primary, wal.sh: *timeline-2-to-99-commit-80 } } }
    expect: { outcome: ok, outputs: { started: [ db-3 ] } }

  - name: a standby has a later timeline
    world:
      db-3:
        commands:
          files.sh: *stopped-standby
          wal.sh: { stdout: "scan=000000020000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
    expect: { outcome: refused, step: cluster-safe, message: newer data }

  - name: a standby has more WAL than the primary
    world:
      db-3:
        commands:
          files.sh: *stopped-standby
          wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/95000000\ncommit=lsn: 0/10000000" }
    expect: { outcome: refused, step: cluster-safe, message: newer data }

  - name: the primary is fenced
    world:
      db-1:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database system identifier=7
              listen_addresses=*
          login.sh upstream: { stdout: "" }
    expect: { outcome: refused, step: cluster-safe, message: fenced }

  - name: a standby streams from a server outside the inventory
    world:
      db-3:
        commands:
          live.sh: { stdout: 'live={"streaming": true}' }
          login.sh upstream: { stdout: "name=s\nupstream=db-9\nanswers=yes" }
    expect: { outcome: refused, step: cluster-safe, message: may be the primary }

  - name: a standby is promoted meanwhile
    world: { db-3: { after: { start-standbys: { commands: { control.sh leads: { stdout: "true" } } } } } }
    expect: { outcome: failed, step: start-primary, message: another server runs as a primary }

  - name: a silent server may have been promoted, and nobody agrees
    world: { db-3: { unreachable: true } }
    expect: { outcome: refused, step: agree }

  - name: the commit waits
    world: { db-1: { commands: { "* commit": { exit: 1, stderr: A commit waits } } } }
    expect: { outcome: failed, step: writable }

  - name: a check is ready on a healthy cluster
    mode: check
    world:
      db-1:
        commands:
          control.sh leads: { stdout: "true" }
          files.sh: *running-primary
          live.sh: { stdout: 'live={"senders": ["s"]}' }
      "db-[2:3]":
        commands:
          files.sh: *running-standby
          live.sh: { stdout: 'live={"streaming": true}' }
          login.sh upstream: *from-db-1-answering
    expect: { outcome: ok, absent: [ is-stopped ] }

  - name: a server that cannot be read may have been promoted, and nobody agrees
    world:
      db-3:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              control_error=Input/output error
              listen_addresses=*
          login.sh upstream: { stdout: "" }
    expect: { outcome: refused, step: agree }

  - name: so may one with damaged data
    world: { db-3: { commands: { files.sh: { stdout: "data=/srv/pg\nhas=base\ncontrol_error=wrong CRC" } } } }
    expect: { outcome: refused, step: agree }

  - name: a standby that was promoted and took no write does not take the place of the primary
    world:
      db-3:
        commands:
          files.sh: *stopped-primary
          wal.sh:
            stdout: |
              scan=000000020000000000000050
              record=lsn: 0/65000000
              commit=lsn: 0/50000000
              fork=1 0/60000000
    expect: { outcome: ok, outputs: { primary: db-1 } }

  - name: both sides of a fork have commits, and nobody agrees
    world:
      db-3:
        commands:
          files.sh: *stopped-primary
          wal.sh:
            stdout: |
              scan=000000020000000000000062
              record=lsn: 0/65000000
              commit=lsn: 0/62000000, desc: 2027-01-31 12:00:00.000000 UTC
              fork=1 0/60000000
    expect: { outcome: refused, step: agree, changed: [] }
