test: postgres/survey
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:                         # Patroni is paused, and db-1 has a commit that the standbys lack
  "db-[1:3]":
    services: { pg: running }
    http:
      "http://localhost:8008/patroni": { json: { state: running } }
      "http://localhost:8008/cluster": { json: { members: [] } }
    commands:
      host.sh: { stdout: patroni=/etc/patroni.yml }
      knock.sh *: { stdout: exit=0 }
      login.sh try: { stdout: reaches=true }
      login.sh name: {}
      login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      names.sh *: {}
      live.sh: { stdout: "live={}" }
      wal.sh -n 1 -s 0/10000000 *: { stdout: "record=lsn: 0/10000000" }
      wal.sh -n 1 -s 0/70000000 *: { stdout: "record=lsn: 0/70000000" }
      wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/70000000\ncommit=lsn: 0/10000000" }
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          has=standby.signal
          Database cluster state=in archive recovery
          Database system identifier=7
          pid=10
          listen_addresses=*
          patroni=paused
  db-1:
    facts: { settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, api: "*:8008", name: db-1 } } }
    commands:
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          listen_addresses=*
          patroni=paused
      wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/80000000" }
  db-2:
    facts: { settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, api: "*:8008", name: db-2 } } }
  db-3:
    facts: { settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, api: "*:8008", name: db-3 } } }

cases:
  - name: the stopped primary is started first
    expect:
      outcome: ok
      outputs:
        state: outage
        causes: { manager_paused: "*Do not resume*only db-1 has*postgres/patroni-start*" }
        patroni: { to_start: [ db-1 ] }
        start_loses: []
        ways: { patroni_start: { recommended: true }, patroni_failover: { recommended: false } }

  - name: a standby that cannot be reached may have been promoted
    world: { db-3: { unreachable: true } }
    expect: { outcome: ok, outputs: { start_loses: [ db-3 ], ways: { patroni_start: { recommended: true } } } }

  - name: the primary cannot be reached
    world: { db-1: { unreachable: true } }
    expect:
      outcome: ok
      outputs:
        causes: { manager_paused: "*Do not resume*" }
        ways: { patroni_start: { recommended: false }, patroni_failover: { recommended: true } }

  - name: the copy of the primary cannot be read
    world: { db-1: { commands: { wal.sh: &unread { stdout: error=Permission denied } } } }
    expect:
      outcome: ok
      outputs:
        causes: { manager_paused: "*Do not resume*" }
        ways: { patroni_start: { recommended: false }, patroni_failover: { recommended: false } }

  - name: the primary runs, and has the lock
    world:
      db-1: &leads
        http: &lock-1 { "http://localhost:8008/cluster": { json: { members: [ { name: db-1, role: leader } ] } } }
        commands:
          files.sh: &running-primary
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              pid=10
              listen_addresses=*
              patroni=paused
    expect: { outcome: ok, outputs: { causes: { manager_paused: "*db-1 has its lock*`patronictl resume` loses nothing*" } } }

  - name: the primary runs without the lock
    world: { db-1: { commands: { files.sh: *running-primary } } }
    expect: { outcome: ok, outputs: { causes: { manager_paused: "*Do not resume*db-1 is not shown to have its lock*" } } }

  - name: a standby cannot be reached
    world: { db-1: *leads, db-3: { unreachable: true } }
    expect: { outcome: ok, outputs: { causes: { manager_paused: "*db-3 cannot be compared*" } } }

  - name: the copy of a standby cannot be read
    world:
      db-1: *leads
      db-3:
        commands:
          wal.sh: *unread
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database cluster state=in archive recovery
              Database system identifier=7
              listen_addresses=*
              patroni=paused
    expect: { outcome: ok, outputs: { causes: { manager_paused: "*db-3 cannot be compared*" } } }

  - name: a standby was promoted by hand, and only it has taken commits
    world:
      db-1:
        http: *lock-1
        commands:
          files.sh: *running-primary
          wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
      db-2: &promoted
        commands:
          files.sh: *running-primary
          wal.sh: { stdout: "scan=000000020000000000000010\nrecord=lsn: 0/99000000\ncommit=lsn: 0/98000000\nfork=1 0/75000000" }
    expect:
      outcome: ok
      outputs:
        causes: { manager_paused: "*Do not resume*may rewind db-2*postgres/patroni-rejoin*" }
        patroni: { to_rebuild: db-1, own_writes: true }
        ways: { patroni_rejoin: { recommended: true } }

  - name: both primaries have taken commits, so a person chooses
    world: { db-1: *leads, db-2: *promoted }
    expect:
      outcome: ok
      outputs:
        causes: { manager_paused: "*Do not resume*", two_histories: "*db-1*" }
        ways: { patroni_start: { recommended: false }, patroni_rejoin: { recommended: false } }

  - name: the promoted standby has the lock, and the stopped primary has commits of its own
    world: { db-2: *promoted, db-3: { http: &lock-2 { "http://localhost:8008/cluster": { json: { members: [ { name: db-2, role: leader } ] } } } } }
    expect:
      outcome: ok
      outputs:
        causes: { manager_paused: "*Do not resume*may rewind db-1*" }
        patroni: { to_rebuild: db-1, to_start: [] }
        ways: { patroni_rejoin: { recommended: true } }

  - name: a former primary that fits is left to the resume, which starts it as a standby
    world:
      db-1: { commands: { wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/70000000\ncommit=lsn: 0/10000000" } } }
      db-2: *promoted
      db-3: { http: *lock-2 }
    expect:
      outcome: ok
      outputs: { causes: { manager_paused: "*loses nothing*" }, patroni: { to_start: [], to_rebuild: null } }

  - name: without a pause, a stop of the hanging primary would be a failover
    world:
      db-1:
        commands:
          live.sh: { stdout: exit=124 }
          files.sh: { stdout: "user=postgres\ndata=/srv/pg\nhas=base\nDatabase system identifier=7\npid=10" }
      "db-[2:3]": { unreachable: true }
    expect: { outcome: ok, outputs: { causes: { no_answer: "*stop or kill*Before you stop the primary*patronictl pause*" } } }

  - name: a lost server may be a former primary
    world: { db-1: { unreachable: true }, db-2: *promoted }
    expect: { outcome: ok, outputs: { causes: { silent: "*db-1*keep Patroni from starting there*" } } }

  - name: only a stopped Patroni remembers a pause
    world:
      db-1:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              pid=10
              listen_addresses=*
      db-2: { facts: { settings patroni: { launch: { running: false, service: pg }, values: { data: /srv/pg } } } }
      db-3:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database cluster state=in archive recovery
              Database system identifier=7
              pid=10
              listen_addresses=*
    expect: { outcome: ok, outputs: { causes: { manager_stopped: "*db-2*", manager_paused: "" } } }
