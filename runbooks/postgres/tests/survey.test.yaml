test: postgres/survey
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  "db-[1:3]":
    commands:
      postgres.sh route: { stdout: '{ "reaches": true }' }
      postgres.sh knock *: { stdout: "true" }
  db-1:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "last_commit": 800, "running": true, "answers": true, "senders": ["s"] }
  "db-[2:3]":
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true,
          "upstream_answers": true }

cases:
  - name: all follow the primary
    expect: { outcome: ok, outputs: { state: healthy, primary: db-1, to_start: [], promote: null } }

  - name: a delayed standby does not stream yet, and needs only time
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "upstream_answers": true,
              "holds_back": true }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { delayed: "db-3 *" } } }

  - name: a standby says that it streams, and its link is cut
    world:
      db-3:
        commands:
          postgres.sh route: { stdout: '{ "reaches": false }' }
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true }
    expect:
      outcome: ok
      outputs: { state: degraded, to_point: null, causes: { partition: "db-3 cannot connect*" } }

  - name: a standby is silent
    world:
      db-3: { unreachable: true }
    expect: { outcome: ok, outputs: { state: degraded, promote: null } }

  - name: a standby is refused
    world:
      db-3:
        commands:
          postgres.sh route: { stdout: '{ "reaches": true, "refusal": "no password" }' }
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { login: "*no password" } } }

  - name: a standby streams from an old address
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["10.9.9.9"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { state: degraded, to_point: db-3 } }

  - name: a standby has no data
    world:
      db-3:
        commands:
          postgres.sh read: { stdout: '{ "role": "blank" }' }
    expect: { outcome: ok, outputs: { state: degraded, to_rebuild: db-3 } }

  - name: the primary is stopped
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { state: outage, to_start: [ db-1 ], promote: null } }

  - name: the primary does not start
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
        facts: { last_exit pg: { failed: true } }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], promote: db-2, failed: db-1, discard: false } }

  - name: it does not start, and has commits of its own
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 940,
              "last_commit": 920 }
        facts: { last_exit pg: { failed: true } }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
      db-3:
        commands:
          postgres.sh read: { stdout: '{ "role": "damaged" }' }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], promote: null } }

  - name: a disk is not mounted
    world:
      db-3:
        commands:
          postgres.sh read: { stdout: '{ "role": "blank", "data": "/srv/pg" }' }
        facts: { volume *: { unmounted: /srv } }
    expect: { outcome: ok, outputs: { to_rebuild: null, causes: { unmounted: "/srv is not mounted*" } } }

  - name: the primary has a full disk
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
        facts: { volume *: { free_bytes: 8000000 } }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { to_start: [], promote: null, causes: { disk_full: "*db-1*" } } }

  - name: the primary is silent
    world:
      db-1: { unreachable: true }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 950,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: ok, outputs: { state: outage, promote: db-3, failed: db-1 } }

  - name: only SSH is broken on the primary
    world:
      db-1: { unreachable: true }
    expect: { outcome: ok, outputs: { state: unknown, promote: null } }

  - name: commits wait for a lost standby
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"] }
      "db-[2:3]": { unreachable: true }
    expect: { outcome: ok, outputs: { state: outage, release_commits: true } }

  - name: commits are still released
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"],
              "senders": ["s"], "released": true }
    expect: { outcome: ok, outputs: { state: degraded, require_standbys: true } }

  - name: there are two primaries
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}] }
    expect:
      outcome: ok
      outputs: { state: outage, to_rebuild: null, causes: { two_primaries: "*db-2 is the newest*" } }

  - name: Patroni is in charge
    world:
      db-2:
        commands:
          postgres.sh read: { stdout: '{ "role": "absent", "manager": "Patroni" }' }
    expect: { outcome: ok, outputs: { state: unknown, causes: { managed: "Patroni is in charge*" } } }

  - name: the tablespace of the stopped primary is not mounted
    world:
      db-1:
        facts: { volume *: { unmounted: /space }, last_exit pg: { failed: true } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { to_start: [], promote: null, causes: { unmounted: "/space is not mounted on db-1*", crash: "" } }

  - name: its WAL is a link to nothing
    world:
      db-1:
        facts: { volume *: { broken_link: /srv/pg/pg_wal } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { to_start: [], promote: null, causes: { unread: "*/srv/pg/pg_wal is a link to nothing*" } }

  - name: another link to nothing, and a file of root, do no harm
    world:
      db-1:
        facts: { volume *: { broken_link: /srv/pg/old.crt, denied: /srv/pg/notes } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { to_start: [ db-1 ], causes: { unread: "", file_access: "" } }

  - name: root owns its data
    world:
      db-1:
        facts: { volume *: { denied: /srv/pg } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { promote: null, discard: false, causes: { file_access: "*cannot read /srv/pg on db-1*" } }

  - name: no copy can be read, which is no reason for a restore
    world:
      "db-[1:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
    expect:
      outcome: ok
      outputs: { causes: { unread: "*Input/output error*", no_data: "" } }

  - name: an empty folder on a volume that cannot be read is not rebuilt
    world:
      db-3:
        facts: { volume *: { error: no answer } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "blank", "unit": "pg", "data": "/srv/pg" }
    expect:
      outcome: ok
      outputs: { state: degraded, to_rebuild: null, causes: { unread: "*db-3*no answer*" } }

  - name: the disk of the stopped primary is read-only
    world:
      db-1:
        facts: { volume *: { writable: false }, last_exit pg: { failed: true } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { promote: db-2, causes: { file_access: "*db-1*" } }

  - name: a last exit that cannot be read does not block a start
    world:
      db-1:
        facts: { last_exit pg: { error: permission denied } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { to_start: [ db-1 ], promote: null }

  - name: a logical slot is idle while a standby is away
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "idle_slots": ["three", "feed"],
              "idle_logical": ["feed"] }
      db-3: { unreachable: true }
    expect:
      outcome: ok
      outputs: { causes: { idle_slot: "Nothing reads the slot feed on db-1*" } }

  - name: replay is paused by a setting that is too low
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "paused": true,
              "too_low": ["max_connections = 200"] }
    expect:
      outcome: ok
      outputs: { causes: { paused: "*max_connections = 200*would shut it down*" } }

  - name: a standby was promoted and took no write, and both primaries are stopped
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "forks": [{"timeline": 1, "at": 600}] }
    expect: { outcome: ok, outputs: { primary: db-1, to_start: [ db-1 ], start_loses: [] } }

  - name: that standby is stopped, and the primary runs
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "forks": [{"timeline": 1, "at": 600}] }
    expect:
      outcome: ok
      outputs: { state: degraded, to_rebuild: db-3, own_writes: false, causes: { newer_data: "" } }

  - name: that standby runs, and the primary is stopped
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "forks": [{"timeline": 1, "at": 600}], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { to_rebuild: null, causes: { newer_data: "db-1, db-2 may have newer data*" } } }

  - name: both run
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "forks": [{"timeline": 1, "at": 600}], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { state: outage, causes: { two_primaries: "*db-1 is the newest*" } } }

  - name: both are stopped, and each has commits of its own
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 620, "forks": [{"timeline": 1, "at": 600}], "committed": "2027-01-31 12:00:00" }
    expect:
      outcome: ok
      outputs: { to_start: [], causes: { two_histories: "*db-3 on timeline 2, last at 2027*db-1 on timeline 1*" } }

  - name: only a standby has the commits of the other side
    world:
      db-1:
        unreachable: true
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 620, "forks": [{"timeline": 1, "at": 600}], "committed": "2027-01-31 12:00:00" }
    expect: { outcome: ok, outputs: { to_start: [ db-3 ], start_loses: [ db-2 ] } }

  - name: a standby has the later timeline of a silent server, which may have commits
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      db-2:
        unreachable: true
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "standby_name": "s", "upstream": ["db-1"], "forks": [{"timeline": 1, "at": 600}] }
    expect: { outcome: ok, outputs: { to_start: [] } }

  - name: two promotions gave timelines of one number
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 900,
              "last_commit": 500, "running": true, "answers": true, "senders": ["s"], "forks": [{"timeline": 1,
              "at": 600}] }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "streaming": true, "upstream_answers": true, "forks": [{"timeline": 1, "at": 600}] }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "forks": [{"timeline": 1, "at": 550}] }
    expect: { outcome: ok, outputs: { to_point: null, to_rebuild: db-3 } }

  - name: of two equal standbys, the one that can lead is named
    world:
      db-1:
        unreachable: true
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "paused": true, "too_low": ["max_connections = 200"] }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: ok, outputs: { promote: db-3 } }

  - name: the newest standby cannot lead
    world:
      db-1:
        unreachable: true
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 950,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "paused": true, "too_low": ["max_connections = 200"] }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { promote: null, causes: { cannot_lead: "db-2 *max_connections = 200*" } } }

  - name: a query holds up the replay
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "streaming": true, "upstream_answers": true, "blocked": true }
    expect: { outcome: ok, outputs: { state: degraded, causes: { replay_blocked: "*db-3*" } } }

  - name: all connections of the primary are taken
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "crowded": true }
    expect: { outcome: ok, outputs: { state: outage, causes: { connections_full: "*db-1*" } } }

  - name: transaction IDs run low
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "ids_left": 50000000,
              "old_holders": ["the slot feed"] }
    expect: { outcome: ok, outputs: { state: degraded, causes: { wraparound: "*drop the slot feed*" } } }

  - name: they have run out, which no start of a standby mends
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "ids_left": 1000000 }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: ok, outputs: { state: outage, to_start: [] } }

  - name: commits wait for the disk
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "stalled": true }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_hang: "*db-1*" } } }

  - name: the primary is frozen
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "hung": true }
    expect: { outcome: ok, outputs: { state: outage, causes: { no_answer: "PostgreSQL hangs on db-1*" } } }

  - name: a standby follows, and its port is blocked
    world:
      db-1:
        commands:
          postgres.sh knock *: { stdout: "false" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { requests_fail: "*db-2*" } } }

  - name: a certificate has expired
    world:
      db-1:
        facts: { certificate *: { expired: true } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"],
              "certificate": "/srv/pg/server.crt" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { certificate_expired: "*server.crt*db-1*" } } }

  - name: the archive fails
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "unarchived": "00000009" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { archive_fails: "*00000009*" } } }

  - name: a slot has filled the disk, and a standby has all commits
    world:
      db-1:
        facts: { volume *: { full: true }, last_exit pg: { failed: true } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "idle_slots": ["feed"] }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { promote: db-2, causes: { idle_slot: "*feed*" } } }

  - name: the server refuses its own user
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "denied": true }
    expect: { outcome: ok, outputs: { state: unknown, causes: { not_asked: "*db-1*" } } }

  - name: the servers of Patroni work
    world:
      db-1:
        facts:
          settings patroni: { launch: { running: true }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "manager": "Patroni",
              "patroni": "/etc/patroni.yml" }
      "db-[2:3]":
        facts:
          settings patroni: { launch: { running: true }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "streaming": true, "upstream_answers": true, "manager": "Patroni", "patroni": "/etc/patroni.yml" }
    expect: { outcome: ok, outputs: { state: healthy, primary: db-1, waits_for: [] } }

  - name: a standby of Patroni is stopped, and is left to it
    world:
      db-1:
        facts:
          settings patroni: { launch: { running: true }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "senders": ["s"], "manager": "Patroni",
              "patroni": "/etc/patroni.yml" }
      "db-[2:3]":
        facts:
          settings patroni: { launch: { running: true }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "manager": "Patroni",
              "patroni": "/etc/patroni.yml" }
    expect: { outcome: ok, outputs: { state: degraded, to_start: [], to_point: null } }

  - name: Patroni waits for etcd
    world:
      "db-[1:3]":
        facts:
          settings patroni: { launch: { running: true }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
          last_exit pg: { lines: [ "INFO: no action", "INFO: DCS is not accessible" ] }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "manager": "Patroni", "patroni": "/etc/patroni.yml" }
    expect:
      outcome: ok
      outputs: { state: outage, promote: null, waits_for: [ etcd/survey ], causes: { waits_for: "*from etcd*" } }

  - name: Patroni has etcd back, and no leader
    world:
      "db-[1:3]":
        facts:
          settings patroni: { launch: { running: true }, values: { data: /srv/pg, etcd: [ "e:2379" ] } }
          last_exit pg: { lines: [ "INFO: DCS is not accessible", "INFO: Lock owner: None" ] }
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "manager": "Patroni", "patroni": "/etc/patroni.yml" }
    expect: { outcome: ok, outputs: { state: outage, waits_for: [] } }

  - name: a tablespace of the running primary is not mounted
    world: { db-1: { facts: { volume *: { unmounted: /srv/space } } } }
    expect: { outcome: ok, outputs: { state: degraded, primary: db-1, causes: { unmounted: "/srv/space *" } } }

  - name: the volume of the running primary cannot be read
    world: { db-1: { facts: { volume *: { error: no answer } } } }
    expect: { outcome: ok, outputs: { state: degraded, primary: db-1, causes: { unread: "*db-1*no answer*" } } }

  - name: the primary went back in time, and has written past a standby
    world:
      db-1: { commands: { postgres.sh mark 850 1: { stdout: none } } }
      db-3: &marked
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 850,
              "mark": "41", "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect:
      outcome: ok
      outputs: { state: degraded, to_point: null, to_rebuild: null, causes: { two_histories: "db-3 has WAL*" } }

  - name: a standby whose last record the primary has is only behind
    world:
      db-1: { commands: { postgres.sh mark 850 1: { stdout: "41" } } }
      db-3: *marked
    expect: { outcome: ok, outputs: { to_point: db-3, causes: { two_histories: "" } } }

  - name: a standby whose last record cannot be read on the primary may be ahead
    world:
      db-1: { commands: { postgres.sh mark 850 1: { stdout: "unread: Permission denied" } } }
      db-3: *marked
    expect:
      outcome: ok
      outputs: { to_point: null, to_rebuild: null, causes: { unread: "*db-3*Permission denied*", two_histories: "" } }

  - name: so may one whose mark is empty, and a start of the primary says so
    world:
      db-1:
        commands:
          postgres.sh mark 850 1: { stdout: "" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900 }
      db-3: *marked
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], start_loses: [ db-3 ], promote: null } }

  - name: a standby behind all WAL of the primary gets a new copy, which is not said to lose nothing
    world:
      db-1:
        commands:
          postgres.sh mark 850 1: { stdout: "unread: could not find file" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "oldest": 860, "running": true, "answers": true, "senders": ["s"] }
      db-3: *marked
    expect: { outcome: ok, outputs: { to_rebuild: db-3, own_writes: true, causes: { unread: "" } } }

  - name: a primary that went back in time has streamed over the WAL that a standby had replayed
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true, "overwritten": true }
    expect: { outcome: ok, outputs: { state: degraded, to_rebuild: null, causes: { two_histories: "db-3 *pg_dump*" } } }

  - name: that primary is gone as well
    world:
      db-1: { unreachable: true }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "overwritten": true }
    expect: { outcome: ok, outputs: { promote: null, causes: { two_histories: "db-2, db-3 *pg_dump*" } } }

  - name: a standby streams, and has replayed more than the primary has written
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "running": true, "answers": true, "senders": ["s"], "overtaken_by": ["s"] }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true, "replayed": 990 }
    expect: { outcome: ok, outputs: { state: degraded, causes: { two_histories: "db-3 *pg_dump*" } } }

  - name: the disk of a standby hangs
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true, "stalled": true }
    expect: { outcome: ok, outputs: { state: degraded, to_point: null, causes: { requests_hang: "db-3 *" } } }

  - name: a stopped primary that went back in time is behind its standbys, and has commits of its own
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 800,
              "last_commit": 780, "commit_mark": "41" }
      "db-[2:3]": { commands: { postgres.sh mark 780 1: { stdout: none } } }
    expect: { outcome: ok, outputs: { to_start: [], promote: null, causes: { two_histories: "db-1 has commits*" } } }

  - name: a stopped server is not started on a read-only disk
    world:
      db-3:
        facts: { volume *: { writable: false } }
        commands:
          postgres.sh read: &asleep
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: ok, outputs: { to_start: [], to_point: null, causes: { file_access: "*db-3*" } } }

  - name: a server whose checkpoint is damaged gets a new copy, and no further start
    world:
      db-3:
        facts: { last_exit pg: { failed: true, lines: [ "PANIC:  could not locate a valid checkpoint record" ] } }
        commands: { postgres.sh read: *asleep }
    expect: { outcome: ok, outputs: { to_start: [], to_rebuild: db-3 } }

  - name: a standby that lacks WAL for its own pages is not promoted
    world:
      db-1: { unreachable: true }
      db-2:
        commands:
          postgres.sh read: &torn
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 910,
              "standby_name": "s", "upstream": ["db-1"], "needs_wal": 980 }
      db-3: { commands: { postgres.sh read: *asleep } }
    expect: { outcome: ok, outputs: { promote: db-3, discard: true } }

  - name: it cannot follow a primary that was promoted before those pages
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "running": true, "answers": true, "forks": [{"timeline": 1, "at": 950}] }
      db-2: { commands: { postgres.sh read: *torn } }
    expect: { outcome: ok, outputs: { to_start: [], to_rebuild: db-2 } }
