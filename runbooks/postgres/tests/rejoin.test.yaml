test: postgres/rejoin
inventory: { "db-[1:3]": { groups: [ postgres ] } }
params: { server: db-1 }
answers: { agree: db-1 }

world:
  "db-[1:3]":
    services: { pg: stopped }
    files: { /srv/pg: { kind: directory } }
    commands:
      control.sh leads: { stdout: "false" }
      "* fence": {}
      "* unfence": {}
      "* catch_up *": { stdout: "true" }
      "* commit": { stdout: "true" }
      "* copy": {}
      "* kept": { stdout: "true" }
      "* checkpoint": { stdout: "true" }
      "* slots db_1": {}
      "* standby ''": {}
      "* standby db_1": {}
      "* rewind true": { stdout: "true" }
      control.sh size: { stdout: "1000" }
      login.sh conninfo: { stdout: password=hunter-two }
      login.sh try: { stdout: rewinder=dbname=postgres }
      host.sh: {}
      login.sh name: {}
      names.sh *: {}
      "* follow": {}
      login.sh secret: { stdout: c2VjcmV0IGxvZ2lu }
      wal.sh -n 1 -s 0/90000000 *: { stdout: "record=lsn: 0/90000000" }
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
  db-1:
    commands:
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          has=standby.signal
          Database system identifier=7
          wal_log_hints setting=on
          listen_addresses=*
      wal.sh: { stdout: "scan=000000010000000000000097\nrecord=lsn: 0/98000000\ncommit=lsn: 0/97000000" }
      login.sh upstream: { stdout: "" }
  db-2:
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
      live.sh: { stdout: 'live={"senders": ["s"]}' }
      wal.sh:
        stdout: |
          oldest=000000020000000000000050
          scan=000000020000000000000080
          record=lsn: 0/99000000
          commit=lsn: 0/80000000
          fork=1 0/95000000
  db-3:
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
      wal.sh: { stdout: "scan=000000020000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
      login.sh upstream: { stdout: "name=s\nupstream=db-2\nanswers=yes" }

cases:
  - name: the old primary is rewound, and its commits are kept
    expect:
      outcome: ok
      changed: [ fence, rewind, repoint, start, writable ]
      skipped: [ copy ]
      commands: { db-1: [ "* rewind true", "* catch_up '2566914048 2'" ] }
      outputs: { primary: db-2, by: a rewind }

  - name: the copy of its commits is gone in the end
    world: { db-1: { commands: { "* kept": { stdout: "false" } } } }
    expect: { outcome: failed, step: kept }

  - name: a rewind that fails leads to a new copy
    world: { db-1: { commands: { "* rewind true": { stdout: "false" } } } }
    expect: { outcome: ok, changed: [ copy ], outputs: { by: a new copy } }

  - name: without hints it gets a new copy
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
    expect: { outcome: ok, changed: [ copy ], skipped: [ rewind ] }

  - name: pg_rewind cannot tell two timelines of one number apart
    world:
      db-1:
        commands:
          wal.sh: { stdout: "scan=000000020000000000000097\nrecord=lsn: 0/98000000\ncommit=lsn: 0/97000000" }
    expect: { outcome: ok, changed: [ copy ], skipped: [ rewind ] }

  - name: a standby that is only behind is pointed at the primary
    world:
      db-1:
        commands:
          files.sh: *running-standby
          live.sh: { stdout: "live={}" }
          wal.sh: &timeline-1-to-90
            stdout: |
              scan=000000010000000000000010
              record=lsn: 0/90000000
              commit=lsn: 0/10000000
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, changed: [ repoint ], skipped: [ fence, rewind, copy, start ] }

  - name: a standby whose WAL the primary no longer has gets a new copy
    world:
      db-1:
        commands:
          files.sh: *running-standby
          live.sh: { stdout: "live={}" }
          wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/40000000\ncommit=lsn: 0/10000000" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, changed: [ copy ] }

  - name: a server without data gets a slot where slots are in use
    world:
      db-1:
        commands:
          files.sh: { stdout: "user=postgres\ndata=/srv/pg\nlisten_addresses=*" }
      db-2: { commands: { live.sh: { stdout: 'live={"senders": ["s"], "slots_in_use": true}' } } }
    expect: { outcome: ok, commands: { db-1: [ "* standby db_1" ], db-2: [ "* slots db_1" ] } }

  - name: it follows already
    params: { server: db-3 }
    expect: { outcome: refused, step: is-out, message: follows the primary }

  - name: it is the only primary
    params: { server: db-2, discard_data: true, new_copy: true }
    expect: { outcome: refused, step: is-out, message: the only primary }

  - name: it still runs as a primary
    world:
      db-1:
        commands:
          control.sh leads: { stdout: "true" }
          files.sh: *running-primary
          live.sh: { stdout: "live={}" }
          wal.sh: &timeline-1-to-90-commit-80
            stdout: |
              scan=000000010000000000000080
              record=lsn: 0/90000000
              commit=lsn: 0/80000000
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true }

  - name: it has a later timeline than the primary
    world:
      db-1:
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
          wal.sh: { stdout: "scan=000000030000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true }

  - name: it has another cluster
    world:
      db-1:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=8
              listen_addresses=*
          wal.sh: *timeline-1-to-90-commit-80
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true }

  - name: a person gives that cluster up
    params: { discard_data: true }
    world:
      db-1:
        commands:
          control.sh leads: { stdout: "true" }
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=8
              pid=10
              listen_addresses=*
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
    expect: { outcome: ok, changed: [ fence, copy ] }

  - name: no primary answers
    world: { db-2: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: no primary answers }

  - name: the primary fails while the operator reads
    world: { db-2: { after: { agree: { commands: { control.sh leads: { stdout: "false" } } } } } }
    expect: { outcome: refused, step: leads }

  - name: it cannot log in
    world: { db-1: { commands: { login.sh try: { stdout: refusal=no password } } } }
    expect: { outcome: refused, step: cluster-safe, message: no password }

  - name: there is no room for the old data
    world: { db-2: { commands: { control.sh size: { stdout: "9000000000000000" } } } }
    expect: { outcome: refused, step: room }

  - name: a check is ready if it is the primary
    mode: check
    params: { server: db-2 }
    expect: { outcome: ok, absent: [ is-out ] }

  - name: its data cannot be read
    world:
      db-1:
        commands:
          files.sh: &stopped-unknown
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              control_error=Input/output error
              listen_addresses=*
    expect: { outcome: refused, step: cluster-safe, message: Input/output error }

  - name: a person sets that data aside
    params: { discard_data: true }
    world: { db-1: { commands: { files.sh: *stopped-unknown } } }
    expect: { outcome: ok, outputs: { by: a new copy } }

  - name: without pg_rewind it gets a new copy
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
              wal_log_hints setting=on
              lacks=pg_rewind
              listen_addresses=*
    expect: { outcome: ok, skipped: [ rewind ], outputs: { by: a new copy } }

  - name: without pg_basebackup nothing changes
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
              wal_log_hints setting=on
              lacks=pg_basebackup
              listen_addresses=*
    expect: { outcome: refused, step: cluster-safe, changed: [], message: lacks pg_basebackup }

  - name: the primary has no commit since its promotion, and the old one has
    world:
      db-1:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              listen_addresses=*
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true }

  - name: a fenced primary that went back in time ends before the fork, and still cannot follow
    world:
      db-1: { commands: { wal.sh: { stdout: "scan=000000010000000000000091\nrecord=lsn: 0/91000000" } } }
      db-2: { commands: { wal.sh -n 1 -s 0/91000000 *: { stdout: "record=lsn: 0/91100000" } } }
    expect: { outcome: ok, changed: [ copy ], skipped: [ rewind ] }

  - name: a standby that cannot be compared with the primary is left alone
    world:
      db-1:
        commands:
          files.sh: *stopped-standby
          wal.sh: &timeline-2-to-96
            stdout: |
              scan=000000020000000000000010
              record=lsn: 0/96000000
              commit=lsn: 0/10000000
      db-2: { commands: { wal.sh -n 1 -s 0/96000000 *: { stdout: error=Permission denied } } }
    expect: { outcome: refused, step: cluster-safe, message: Permission denied }

  - name: with discard_data, its data is set aside
    params: { discard_data: true }
    world:
      db-1: { commands: { files.sh: *stopped-standby, wal.sh: *timeline-2-to-96 } }
      db-2: { commands: { wal.sh -n 1 -s 0/96000000 *: { stdout: error=Permission denied } } }
    expect: { outcome: ok, changed: [ copy ] }
