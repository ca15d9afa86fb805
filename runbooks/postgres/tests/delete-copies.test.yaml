test: postgres/delete-copies
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  "db-[1:3]":
    commands:
      login.sh try: { stdout: reaches=true }
      knock.sh *: { stdout: exit=0 }
      host.sh: {}
      login.sh name: {}
      names.sh *: {}
      wal.sh -n 1 -s 0/10000000 *: { stdout: "record=lsn: 0/10000000" }
      wal.sh -n 1 -s 0/50000000 *: { stdout: "record=lsn: 0/50000000" }
      wal.sh -n 1 -s 0/65000000 *: { stdout: "record=lsn: 0/65000000" }
      wal.sh -n 1 -s 0/80000000 *: { stdout: "record=lsn: 0/80000000" }
      wal.sh -n 1 -s 0/90000000 *: { stdout: "record=lsn: 0/90000000" }
      wal.sh -n 1 -s 0/91000000 *: { stdout: "record=lsn: 0/91000000" }
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
  db-1:
    commands:
      files.sh: &running-primary
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          pid=10
          listen_addresses=*
      live.sh: { stdout: 'live={"senders": ["s"]}' }
      wal.sh: &timeline-1-to-90-commit-80
        stdout: |
          scan=000000010000000000000080
          record=lsn: 0/90000000
          commit=lsn: 0/80000000
  "db-[2:3]":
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
      wal.sh: &timeline-1-to-90
        stdout: |
          scan=000000010000000000000010
          record=lsn: 0/90000000
          commit=lsn: 0/10000000
      login.sh upstream: { stdout: "name=s\nupstream=db-1\nanswers=yes" }

params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

cases:
  - name: the copy of that run is deleted
    world:
      db-1: &kept
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx\nbare" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: ok, changed: [ delete ], unchanged: [ db-2 ] }

  - name: a copy that cannot be compared needs its own answer
    answers: { agree-to-lose: delete }
    world:
      db-1: &unknown
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: refused, step: agree-to-lose, unchanged: [ db-1 ] }

  - name: that answer deletes it
    answers: { agree-to-lose: discard }
    world: { db-1: *unknown }
    expect: { outcome: ok, changed: [ delete ] }

  - name: a cluster in trouble keeps its copies
    world: { db-1: *kept, db-2: { unreachable: true } }
    expect: { outcome: refused, step: may-delete, message: not healthy }

  - name: only a kept copy is deleted
    params: { delete: [ "db-1:/etc" ] }
    world: { db-1: *kept }
    expect: { outcome: refused, step: may-delete, message: no kept copy }
