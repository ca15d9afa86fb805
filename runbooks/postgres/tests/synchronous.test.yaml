test: postgres/synchronous
inventory: { "db-[1:3]": { groups: [ postgres ] } }
answers: { agree: db-1 }

world:
  "db-[1:3]":
    facts: { settings postgres: { launch: { service: pg, program: /usr/bin/postgres }, values: { folder: /srv/pg } } }
    commands: { host.sh: {}, login.sh name: {}, wal.sh -n 1 -s 0/90000000 *: { stdout: "record=lsn: 0/90000000" } }
  db-1:
    commands:
      control.sh leads: { stdout: "true" }
      "* release": {}
      "* require": {}
      "* confirms *": { stdout: "true" }
      "* commit": { stdout: "true" }
      files.sh:
        stdout: |
          user=postgres
          data=/srv/pg
          has=base
          Database system identifier=7
          pid=10
          synchronous_standby_names=ANY 1 (s)
          listen_addresses=*
      live.sh: { stdout: "live={}" }
      wal.sh: { stdout: "scan=000000010000000000000080\nrecord=lsn: 0/90000000\ncommit=lsn: 0/80000000" }
  "db-[2:3]": { unreachable: true }

cases:
  - name: commits are released
    expect: { outcome: ok, changed: [ set, writable ], commands: { db-1: [ "* release" ] } }

  - name: the primary has not noticed yet that its standby is gone
    world: { db-1: { commands: { live.sh: { stdout: 'live={"senders": ["s"], "commits_wait": true}' } } } }
    expect: { outcome: ok, changed: [ set ] }

  - name: the standby is required again
    params: { required: true }
    world:
      db-1:
        commands:
          files.sh: &running-primary-sync-names-released
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              pid=10
              refloat.synchronous_standby_names=ANY 1 (s)
              listen_addresses=*
          live.sh: { stdout: 'live={"senders": ["s"]}' }
    expect: { outcome: ok, commands: { db-1: [ "* require" ] } }

  - name: the setting does not come into force
    world: { db-1: { commands: { "* confirms *": { stdout: "false" } } } }
    expect: { outcome: failed, step: in-force }

  - name: it is not required while it is missing
    params: { required: true }
    world: { db-1: { commands: { files.sh: *running-primary-sync-names-released } } }
    expect: { outcome: refused, step: cluster-safe, message: commits would wait }

  - name: a standby confirms commits
    world: { db-1: { commands: { live.sh: { stdout: 'live={"senders": ["s"]}' } } } }
    expect: { outcome: refused, step: is-due }

  - name: the standby is only stopped
    world:
      db-2:
        unreachable: false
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
          wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/90000000\ncommit=lsn: 0/10000000" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: refused, step: cluster-safe, message: postgres/start }

  - name: the standby has been promoted
    world:
      db-2:
        unreachable: false
        commands:
          control.sh leads: { stdout: "true" }
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              pid=10
              listen_addresses=*
          live.sh: { stdout: "live={}" }
          wal.sh:
            stdout: |
              oldest=000000020000000000000050
              scan=000000020000000000000080
              record=lsn: 0/99000000
              commit=lsn: 0/80000000
              fork=1 0/95000000
    expect: { outcome: refused, step: cluster-safe, message: taken the place }
