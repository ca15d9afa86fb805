test: postgres/survey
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

cases:
  - name: all follow the primary
    expect: { outcome: ok, outputs: { state: healthy, primary: db-1, to_start: [], promote: null } }

  - name: a delayed standby does not stream yet, and needs only time
    world: { db-3: { commands: { live.sh: { stdout: 'live={"holds_back": true}' } } } }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { delayed: db-3 * } } }

  - name: a standby says that it streams, and its link is cut
    world:
      db-3:
        commands: { login.sh try: { stdout: reaches=false }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { partition: db-3 cannot connect* } } }

  - name: a standby is silent
    world: { db-3: { unreachable: true } }
    expect: { outcome: ok, outputs: { state: degraded, promote: null } }

  - name: a standby is refused
    world:
      db-3:
        commands:
          login.sh try: { stdout: refusal=no password }
          live.sh: { stdout: "live={}" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { login: "*no password" } } }

  - name: a standby streams from an old address
    world:
      db-3: { commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=10.9.9.9" } } }
    expect: { outcome: ok, outputs: { state: degraded, to_point: db-3 } }

  - name: a standby has no data
    world:
      db-3:
        commands:
          files.sh: &stopped-blank { stdout: "user=postgres\ndata=/srv/pg\nlisten_addresses=*" }
          login.sh upstream: { stdout: "" }
    expect: { outcome: ok, outputs: { state: degraded, to_rebuild: db-3 } }

  - name: a standby without data borrows the login of another
    world:
      db-3:
        commands: &lacks-login
          files.sh: *stopped-blank
          login.sh upstream: { stdout: "" }
          login.sh try: { stdout: refusal=no password }
    expect: { outcome: ok, outputs: { state: degraded, to_rebuild: db-3, needs_password: false } }

  - name: no server has the password any more
    world: { "db-[2:3]": { commands: *lacks-login } }
    expect: { outcome: ok, outputs: { to_rebuild: null, needs_password: true, causes: { login: "*no password" } } }

  - name: the primary is stopped
    world:
      db-1:
        commands:
          files.sh: &stopped-primary
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              listen_addresses=*
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { state: outage, to_start: [ db-1 ], promote: null } }

  - name: the primary does not start
    world:
      db-1: { commands: { files.sh: *stopped-primary }, facts: { last_exit pg: { failed: true } } }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], promote: db-2, failed: db-1, discard: false } }

  - name: it does not start, and has commits of its own
    world:
      db-1:
        commands:
          files.sh: *stopped-primary
          wal.sh: { stdout: "scan=000000010000000000000092\nrecord=lsn: 0/94000000\ncommit=lsn: 0/92000000" }
        facts: { last_exit pg: { failed: true } }
      db-2: { commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } } }
      db-3:
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              control_error=WARNING: Calculated CRC checksum does not match
              listen_addresses=*
          login.sh upstream: { stdout: "" }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], promote: null } }

  - name: a disk is not mounted
    world:
      db-3:
        commands: { files.sh: *stopped-blank, login.sh upstream: { stdout: "" } }
        facts: { volume *: { unmounted: /srv } }
    expect: { outcome: ok, outputs: { to_rebuild: null, causes: { unmounted: /srv is not mounted* } } }

  - name: the primary has a full disk
    world:
      db-1: { commands: { files.sh: *stopped-primary }, facts: { volume *: { free_bytes: 8000000 } } }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { to_start: [], promote: null, causes: { disk_full: "*db-1*" } } }

  - name: the primary is silent
    world:
      db-1: { unreachable: true }
      db-2: { commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } } }
      db-3:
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
          wal.sh: { stdout: "scan=000000010000000000000010\nrecord=lsn: 0/95000000\ncommit=lsn: 0/10000000" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { state: outage, promote: db-3, failed: db-1 } }

  - name: only SSH is broken on the primary
    world: { db-1: { unreachable: true } }
    expect: { outcome: ok, outputs: { state: unknown, promote: null } }

  - name: commits wait for a lost standby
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
              synchronous_standby_names=ANY 1 (s)
              listen_addresses=*
          live.sh: { stdout: "live={}" }
      "db-[2:3]": { unreachable: true }
    expect: { outcome: ok, outputs: { state: outage, release_commits: true } }

  - name: commits are still released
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
              refloat.synchronous_standby_names=ANY 1 (s)
              listen_addresses=*
    expect: { outcome: ok, outputs: { state: degraded, require_standbys: true } }

  - name: there are two primaries
    world:
      db-2:
        commands:
          files.sh: *running-primary
          live.sh: { stdout: "live={}" }
          wal.sh:
            stdout: |
              oldest=000000020000000000000050
              scan=000000020000000000000080
              record=lsn: 0/99000000
              commit=lsn: 0/80000000
              fork=1 0/95000000
    expect:
      outcome: ok
      outputs: { state: outage, to_rebuild: null, causes: { two_primaries: "*db-2 is the newest*" } }

  - name: Patroni is in charge
    world:
      db-2:
        commands: { host.sh: { stdout: patroni=/etc/patroni.yml } }
        facts: { settings postgres: { values: { folder: null } } }
    expect: { outcome: ok, outputs: { state: unknown, causes: { managed: Patroni is in charge* } } }

  - name: the tablespace of the stopped primary is not mounted
    world:
      db-1:
        facts: { volume *: { unmounted: /space }, last_exit pg: { failed: true } }
        commands: { files.sh: *stopped-primary }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect:
      outcome: ok
      outputs: { to_start: [], promote: null, causes: { unmounted: /space is not mounted on db-1*, crash: "" } }

  - name: its WAL is a link to nothing
    world:
      db-1: { facts: { volume *: { broken_link: /srv/pg/pg_wal } }, commands: { files.sh: *stopped-primary } }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect:
      outcome: ok
      outputs: { to_start: [], promote: null, causes: { unread: "*/srv/pg/pg_wal is a link to nothing*" } }

  - name: another link to nothing, and a file of root, do no harm
    world:
      db-1:
        facts: { volume *: { broken_link: /srv/pg/old.crt, denied: /srv/pg/notes } }
        commands: { files.sh: *stopped-primary }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], causes: { unread: "", file_access: "" } } }

  - name: root owns its data
    world:
      db-1:
        facts: { volume *: { denied: /srv/pg } }
        commands:
          files.sh: &stopped-unknown
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              control_error=Input/output error
              listen_addresses=*
          login.sh upstream: { stdout: "" }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect:
      outcome: ok
      outputs: { promote: null, discard: false, causes: { file_access: "*cannot read /srv/pg on db-1*" } }

  - name: no copy can be read, which is no reason for a restore
    world: { "db-[1:3]": { commands: { files.sh: *stopped-unknown, login.sh upstream: { stdout: "" } } } }
    expect: { outcome: ok, outputs: { causes: { unread: "*Input/output error*", no_data: "" } } }

  - name: an empty folder on a volume that cannot be read is not rebuilt
    world:
      db-3:
        facts: { volume *: { error: no answer } }
        commands: { files.sh: *stopped-blank, login.sh upstream: { stdout: "" } }
    expect: { outcome: ok, outputs: { state: degraded, to_rebuild: null, causes: { unread: "*db-3*no answer*" } } }

  - name: the disk of the stopped primary is read-only
    world:
      db-1:
        facts: { volume *: { writable: false }, last_exit pg: { failed: true } }
        commands: { files.sh: *stopped-primary }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { promote: db-2, causes: { file_access: "*db-1*" } } }

  - name: a last exit that cannot be read does not block a start
    world:
      db-1: { facts: { last_exit pg: { error: permission denied } }, commands: { files.sh: *stopped-primary } }
      "db-[2:3]":
        commands: { live.sh: { stdout: "live={}" }, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], promote: null } }

  - name: a logical slot is idle while a standby is away
    world:
      db-1:
        commands:
          live.sh: { stdout: 'live={"senders": ["s"], "idle_slots": ["three", "feed"], "idle_logical": ["feed"]}' }
      db-3: { unreachable: true }
    expect: { outcome: ok, outputs: { causes: { idle_slot: Nothing reads the slot feed on db-1* } } }

  - name: replay is paused by a setting that is too low
    world:
      db-3:
        commands:
          files.sh: &running-standby-too-low
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database system identifier=7
              pid=10
              max_connections=100
              max_connections setting=200
              listen_addresses=*
          live.sh: { stdout: 'live={"paused": true}' }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { causes: { paused: "*max_connections = 200*would shut it down*" } } }

  - name: a standby was promoted and took no write, and both primaries are stopped
    world:
      db-1: { commands: { files.sh: *stopped-primary } }
      db-2:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3:
        commands:
          files.sh: *stopped-primary
          wal.sh: &timeline-2-to-65-commit-50
            stdout: |
              scan=000000020000000000000050
              record=lsn: 0/65000000
              commit=lsn: 0/50000000
              fork=1 0/60000000
    expect: { outcome: ok, outputs: { primary: db-1, to_start: [ db-1 ], start_loses: [] } }

  - name: that standby is stopped, and the primary runs
    world: { db-3: { commands: { files.sh: *stopped-primary, wal.sh: *timeline-2-to-65-commit-50 } } }
    expect:
      outcome: ok
      outputs: { state: degraded, to_rebuild: db-3, own_writes: false, causes: { newer_data: "" } }

  - name: that standby runs, and the primary is stopped
    world:
      db-1: { commands: { files.sh: *stopped-primary } }
      db-2:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3:
        commands: { files.sh: *running-primary, live.sh: { stdout: "live={}" }, wal.sh: *timeline-2-to-65-commit-50 }
    expect: { outcome: ok, outputs: { to_rebuild: null, causes: { newer_data: "db-1, db-2 may have newer data*" } } }

  - name: both run
    world:
      db-3:
        commands: { files.sh: *running-primary, live.sh: { stdout: "live={}" }, wal.sh: *timeline-2-to-65-commit-50 }
    expect: { outcome: ok, outputs: { state: outage, causes: { two_primaries: "*db-1 is the newest*" } } }

  - name: both are stopped, and each has commits of its own
    world:
      db-1: { commands: { files.sh: *stopped-primary } }
      db-2:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3:
        commands:
          files.sh: *stopped-primary
          wal.sh: &timeline-2-to-65-commit-62
            stdout: |
              scan=000000020000000000000062
              record=lsn: 0/65000000
              commit=lsn: 0/62000000, desc: 2027-01-31 12:00:00.000000 UTC
              fork=1 0/60000000
    expect:
      outcome: ok
      outputs: { to_start: [], causes: { two_histories: "*db-3 on timeline 2, last at 2027*db-1 on timeline 1*" } }

  - name: only a standby has the commits of the other side
    world:
      db-1: { unreachable: true }
      db-2:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3: { commands: { files.sh: *stopped-primary, wal.sh: *timeline-2-to-65-commit-62 } }
    expect: { outcome: ok, outputs: { to_start: [ db-3 ], start_loses: [ db-2, db-1 ] } }

  - name: a standby has the later timeline of a silent server, which may have commits
    world:
      db-1: { commands: { files.sh: *stopped-primary } }
      db-2: { unreachable: true }
      db-3:
        commands:
          files.sh: *stopped-standby
          wal.sh: *timeline-2-to-65-commit-50
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { to_start: [] } }

  - name: two promotions gave timelines of one number
    world:
      db-1:
        commands:
          wal.sh:
            stdout: |
              scan=000000020000000000000050
              record=lsn: 0/90000000
              commit=lsn: 0/50000000
              fork=1 0/60000000
      db-2: { commands: { wal.sh: *timeline-2-to-65-commit-50 } }
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh:
            stdout: |
              scan=000000020000000000000050
              record=lsn: 0/65000000
              commit=lsn: 0/50000000
              fork=1 0/55000000
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { to_point: null, to_rebuild: db-3 } }

  - name: of two equal standbys, the one that can lead is named
    world:
      db-1: { unreachable: true }
      db-2:
        commands:
          files.sh: *running-standby-too-low
          live.sh: { stdout: 'live={"paused": true}' }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3:
        commands:
          files.sh: *stopped-standby
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { promote: db-3 } }

  - name: the newest standby cannot lead
    world:
      db-1: { unreachable: true }
      db-2:
        commands:
          files.sh: *running-standby-too-low
          live.sh: { stdout: 'live={"paused": true}' }
          wal.sh: { stdout: "scan=000000010000000000000080\nrecord=lsn: 0/95000000\ncommit=lsn: 0/80000000" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { promote: null, causes: { cannot_lead: db-2 *max_connections = 200* } } }

  - name: a query holds up the replay
    world:
      db-3:
        commands:
          live.sh: { stdout: 'live={"streaming": true, "blocked": true}' }
          wal.sh: *timeline-1-to-90-commit-80
    expect: { outcome: ok, outputs: { state: degraded, causes: { replay_blocked: "*db-3*" } } }

  - name: all connections of the primary are taken
    world: { db-1: { commands: { live.sh: { stdout: 'live={"senders": ["s"], "crowded": true}' } } } }
    expect: { outcome: ok, outputs: { state: outage, causes: { connections_full: "*db-1*" } } }

  - name: transaction IDs run low
    world:
      db-1:
        commands:
          live.sh: { stdout: 'live={"senders": ["s"], "ids_left": 50000000, "old_holders": ["the slot feed"]}' }
    expect: { outcome: ok, outputs: { state: degraded, causes: { wraparound: "*drop the slot feed*" } } }

  - name: they have run out, which no start of a standby mends
    world:
      db-1: { commands: { live.sh: { stdout: 'live={"senders": ["s"], "ids_left": 1000000}' } } }
      db-3:
        commands:
          files.sh: *stopped-standby
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { state: outage, to_start: [] } }

  - name: commits wait for the disk
    world: { db-1: { commands: { live.sh: { stdout: 'live={"senders": ["s"], "stalled": true}' } } } }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_hang: "*db-1*" } } }

  - name: the primary is frozen
    world: { db-1: { commands: { live.sh: { stdout: exit=124 } } } }
    expect: { outcome: ok, outputs: { state: outage, causes: { no_answer: PostgreSQL hangs on db-1* } } }

  - name: a standby follows, and its port is blocked
    world: { db-1: { commands: { knock.sh *: { stdout: exit=2 } } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { requests_fail: "*db-2*" } } }

  - name: a certificate has expired
    world:
      db-1:
        facts: { certificate *: { expired: true } }
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              pid=10
              ssl=on
              ssl_cert_file=server.crt
              listen_addresses=*
    expect: { outcome: ok, outputs: { state: degraded, causes: { certificate_expired: "*server.crt*db-1*" } } }

  - name: the archive fails
    world: { db-1: { commands: { live.sh: { stdout: 'live={"senders": ["s"], "unarchived": "00000009"}' } } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { archive_fails: "*00000009*" } } }

  - name: a slot has filled the disk, and a standby has all commits
    world:
      db-1:
        facts: { volume *: { full: true }, last_exit pg: { failed: true } }
        commands:
          files.sh:
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              Database system identifier=7
              listen_addresses=*
              slot=feed
      "db-[2:3]":
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { promote: db-2, causes: { idle_slot: "*feed*" } } }

  - name: the server refuses its own user
    world: { db-1: { commands: { live.sh: { stdout: ready=yes } } } }
    expect: { outcome: ok, outputs: { state: unknown, causes: { not_asked: "*db-1*" } } }

  - name: the servers of Patroni work
    world:
      db-1:
        facts:
          settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands: { host.sh: { stdout: patroni=/etc/patroni.yml } }
      "db-[2:3]":
        facts:
          settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands: { host.sh: { stdout: patroni=/etc/patroni.yml }, wal.sh: *timeline-1-to-90-commit-80 }
    expect: { outcome: ok, outputs: { state: healthy, primary: db-1, waits_for: [] } }

  - name: a standby of Patroni is stopped, and is left to it
    world:
      db-1:
        facts:
          settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands: { host.sh: { stdout: patroni=/etc/patroni.yml } }
      "db-[2:3]":
        facts:
          settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands:
          host.sh: { stdout: patroni=/etc/patroni.yml }
          files.sh: *stopped-standby
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { state: degraded, to_start: [], to_point: null } }

  - name: Patroni is dead on one server, and paused
    world:
      db-1:
        facts: { settings patroni: { launch: { running: false, service: pg }, values: { data: /srv/pg } } }
        commands:
          host.sh: { stdout: patroni=/etc/patroni.yml }
          files.sh: { stdout: "data=/srv/pg\nuser=postgres\nhas=base\nDatabase system identifier=7\npid=10\npatroni=paused" }
    expect:
      outcome: ok
      outputs: { state: degraded, causes: { manager_stopped: "*db-1*", manager_paused: "*Do not resume*" } }

  - name: a primary that lets others replicate has no standby
    params: { servers: db-1 }
    world:
      db-1:
        commands:
          live.sh: { stdout: "live={}" }
          files.sh: { stdout: "data=/srv/pg\nuser=postgres\nhas=base\nDatabase system identifier=7\npid=10\nhba=samenet" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { missing: No standby streams* } } }

  - name: Patroni waits for etcd
    world:
      "db-[1:3]":
        facts:
          settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
          last_exit pg: { lines: [ "INFO: no action", "INFO: DCS is not accessible" ] }
        commands:
          host.sh: { stdout: patroni=/etc/patroni.yml }
          files.sh: *running-standby
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect:
      outcome: ok
      outputs: { state: outage, promote: null, waits_for: [ etcd/survey ], causes: { waits_for: "*from etcd*" } }

  - name: Patroni has etcd back, and no leader
    world:
      "db-[1:3]":
        facts:
          settings patroni: { launch: { running: true, service: pg }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
          last_exit pg: { lines: [ "INFO: DCS is not accessible", "INFO: Lock owner: None" ] }
        commands:
          host.sh: { stdout: patroni=/etc/patroni.yml }
          files.sh: *running-standby
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-90-commit-80
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { state: outage, waits_for: [] } }

  - name: a tablespace of the running primary is not mounted
    world: { db-1: { facts: { volume *: { unmounted: /srv/space } } } }
    expect: { outcome: ok, outputs: { state: degraded, primary: db-1, causes: { unmounted: /srv/space * } } }

  - name: the volume of the running primary cannot be read
    world: { db-1: { facts: { volume *: { error: no answer } } } }
    expect: { outcome: ok, outputs: { state: degraded, primary: db-1, causes: { unread: "*db-1*no answer*" } } }

  - name: the primary went back in time, and has written past a standby
    world:
      db-1: { commands: { wal.sh -n 1 -s 0/85000000 *: { stdout: "record=lsn: 0/85100000" } } }
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: &timeline-1-to-85
            stdout: |
              scan=000000010000000000000010
              record=lsn: 0/85000000
              commit=lsn: 0/10000000
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect:
      outcome: ok
      outputs: { state: degraded, to_point: null, to_rebuild: null, causes: { two_histories: db-3 has WAL* } }

  - name: a standby whose last record the primary has is only behind
    world:
      db-1: { commands: { wal.sh -n 1 -s 0/85000000 *: { stdout: "record=lsn: 0/85000000" } } }
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-85
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { to_point: db-3, causes: { two_histories: "" } } }

  - name: a standby whose last record cannot be read on the primary may be ahead
    world:
      db-1: { commands: { wal.sh -n 1 -s 0/85000000 *: { stdout: error=Permission denied } } }
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-85
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect:
      outcome: ok
      outputs: { to_point: null, to_rebuild: null, causes: { unread: "*db-3*Permission denied*", two_histories: "" } }

  - name: so may one whose mark is empty, and a start of the primary says so
    world:
      db-1:
        commands: { wal.sh -n 1 -s 0/85000000 *: { stdout: "" }, files.sh: *stopped-primary, wal.sh: *timeline-1-to-90 }
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-85
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], start_loses: [ db-3 ], promote: null } }

  - name: a standby behind all WAL of the primary gets a new copy, which is not said to lose nothing
    world:
      db-1:
        commands:
          wal.sh -n 1 -s 0/85000000 *: { stdout: error=could not find file }
          wal.sh:
            stdout: |
              oldest=000000010000000000000086
              scan=000000010000000000000010
              record=lsn: 0/90000000
              commit=lsn: 0/10000000
      db-3:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh: *timeline-1-to-85
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { to_rebuild: db-3, own_writes: true, causes: { unread: "" } } }

  - name: a primary that went back in time has streamed over the WAL that a standby had replayed
    world:
      db-3:
        commands:
          wal.sh -t *: { stdout: "ended=lsn: 0/60000000, desc: 2027-01-31 12:05:00.000000 UTC" }
          live.sh:
            stdout: |
              live={"streaming": true}
              reached=0/90000000
              applied=2027-01-31 12:00:00.000000 UTC
    expect: { outcome: ok, outputs: { state: degraded, to_rebuild: null, causes: { two_histories: db-3 *pg_dump* } } }

  - name: that primary is gone as well
    world:
      db-1: { unreachable: true }
      "db-[2:3]":
        commands:
          wal.sh -t *: { stdout: "ended=lsn: 0/60000000, desc: 2027-01-31 12:05:00.000000 UTC" }
          live.sh: { stdout: "live={}\nreached=0/90000000\napplied=2027-01-31 12:00:00.000000 UTC" }
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { promote: null, causes: { two_histories: "db-2, db-3 *pg_dump*" } } }

  - name: a standby streams, and has replayed more than the primary has written
    world:
      db-1:
        commands: { live.sh: { stdout: 'live={"senders": ["s"], "overtaken_by": ["s"]}' }, wal.sh: *timeline-1-to-90 }
      db-3: { commands: { live.sh: { stdout: 'live={"streaming": true, "replayed": 2566914048}' } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { two_histories: db-3 *pg_dump* } } }

  - name: the disk of a standby hangs
    world: { db-3: { commands: { live.sh: { stdout: 'live={"streaming": true, "stalled": true}' } } } }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { requests_hang: db-3 * } } }

  - name: a stopped primary that went back in time is behind its standbys, and has commits of its own
    world:
      db-1:
        commands:
          files.sh: *stopped-primary
          wal.sh: { stdout: "scan=000000010000000000000078\nrecord=lsn: 0/80000000\ncommit=lsn: 0/78000000" }
      "db-[2:3]": { commands: { wal.sh -n 1 -s 0/78000000 *: { stdout: "record=lsn: 0/78100000" } } }
    expect: { outcome: ok, outputs: { to_start: [], promote: null, causes: { two_histories: db-1 has commits* } } }

  - name: a stopped server is not started on a read-only disk
    world:
      db-3:
        facts: { volume *: { writable: false } }
        commands: { files.sh: *stopped-standby, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { to_start: [], to_point: null, causes: { file_access: "*db-3*" } } }

  - name: a server whose checkpoint is corrupt gets a new copy, and no further start
    world:
      db-3:
        facts: { last_exit pg: { failed: true, lines: [ "PANIC:  could not locate a valid checkpoint record" ] } }
        commands: { files.sh: *stopped-standby, login.sh upstream: { stdout: "name=s\nupstream=db-1" } }
    expect: { outcome: ok, outputs: { to_start: [], to_rebuild: db-3 } }

  - name: a standby that lacks WAL for its own pages is not promoted
    world:
      db-1: { unreachable: true }
      db-2:
        commands:
          files.sh: &stopped-standby-needs-wal
            stdout: |
              user=postgres
              data=/srv/pg
              has=base
              has=standby.signal
              Database cluster state=shut down in recovery
              Database system identifier=7
              Minimum recovery ending location=0/98000000
              listen_addresses=*
          wal.sh -t *: { stdout: error=error in WAL record }
          wal.sh: &timeline-1-to-91
            stdout: |
              scan=000000010000000000000010
              record=lsn: 0/91000000
              commit=lsn: 0/10000000
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
      db-3: { commands: { files.sh: *stopped-standby, login.sh upstream: { stdout: "name=s\nupstream=db-1" } } }
    expect: { outcome: ok, outputs: { promote: db-3, discard: true } }

  - name: it cannot follow a primary that was promoted before those pages
    world:
      db-1:
        commands:
          live.sh: { stdout: "live={}" }
          wal.sh:
            stdout: |
              scan=000000020000000000000010
              record=lsn: 0/99000000
              commit=lsn: 0/10000000
              fork=1 0/95000000
      db-2:
        commands:
          files.sh: *stopped-standby-needs-wal
          wal.sh -t *: { stdout: error=error in WAL record }
          wal.sh: *timeline-1-to-91
          login.sh upstream: { stdout: "name=s\nupstream=db-1" }
    expect: { outcome: ok, outputs: { to_start: [], to_rebuild: db-2 } }
