test: postgres/members
inventory: { a: { address: "10.0.0.1" }, b: { address: "10.0.0.2" } }
params: { hosts: all }

world:
  a:
    facts:
      launch *: {}
      settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } }
    commands:
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          pid=10
          listen_addresses=*
      live.sh: { stdout: 'live={"downstream": ["10.0.0.2"]}' }
      wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
      host.sh: {}
      login.sh name: {}
  b: { unreachable: true }

cases:
  - name: a primary names the standbys that stream from it
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: false, members: [ { address: "10.0.0.2" } ] } ] } }

  - name: an idle slot may be that of a standby that it does not name
    world: { a: { commands: { live.sh: { stdout: 'live={"idle_slots": ["c"]}' } } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true } ] } }

  - name: a standby names its primary, and may not know all
    world:
      a:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database cluster state=shut down in recovery
              Database system identifier=7
              listen_addresses=*
          login.sh upstream: { stdout: "upstream=b\nupstream=10.0.0.2" }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true, members: [ { address: b } ] } ] } }

  - name: a host without a cluster is no server
    world: { a: { facts: { settings postgres: { values: { folder: null } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }
