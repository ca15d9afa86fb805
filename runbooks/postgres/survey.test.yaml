test: postgres/survey
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  "db-[1:3]":
    commands:
      postgres.sh route: { stdout: '{ "reaches": true }' }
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
              "last_commit": 800, "crashed": true }
      "db-[2:3]":
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, outputs: { to_start: [ db-1 ], promote: db-2, failed: db-1, discard: false } }

  - name: the primary has a full disk
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "disk_full": true }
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
