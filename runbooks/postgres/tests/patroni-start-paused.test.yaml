test: postgres/patroni-start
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
      control.sh leads: { stdout: "false" }
      control.sh runs: { stdout: "false" }
      control.sh progress: { stdout: "{}" }
      "* commit": { stdout: "true" }
      "*patronictl*restart*": {}
      "*patronictl*list*": { stdout: '[ { "Member": "db-1", "Role": "Leader" } ]' }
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
    after: { wake-primary: { commands: { control.sh runs: { stdout: "true" }, control.sh serves: { stdout: "true" } } } }
  db-2:
    facts: { settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, api: "*:8008", name: db-2 } } }
  db-3:
    facts: { settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, api: "*:8008", name: db-3 } } }

cases:
  - name: Patroni starts the primary
    expect: { outcome: ok, changed: [ wake-primary ], outputs: { primary: db-1, started: [ db-1 ] } }

  - name: another member has the lock
    world: { db-2: { http: { "http://localhost:8008/cluster": { json: { members: [ { name: db-9, role: leader } ] } } } } }
    expect: { outcome: refused, message: db-9 has Patroni's lock, changed: [] }

  - name: a server that cannot be reached may have been promoted
    world: { db-3: { unreachable: true } }
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: the primary does not get the lock
    world: { db-1: { commands: { "*patronictl*list*": { stdout: '[ { "Member": "db-2", "Role": "Leader" } ]' } } } }
    expect: { outcome: failed, step: locked }
