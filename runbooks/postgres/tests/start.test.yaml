test: postgres/start
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  "db-[1:3]":
    services: { pg: stopped }
    commands:
      postgres.sh leads: { stdout: "false" }
      "* catch_up *": { stdout: "true" }
      "* commit": { stdout: "true" }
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
          "standby_name": "s", "upstream": ["db-1"] }
    after:
      start-standbys:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true }
  db-3:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }

cases:
  - name: the primary and a standby are started
    expect: { outcome: ok, changed: [ start-primary, writable, follows ], outputs: { started: [ db-1, db-2 ] } }

  - name: an old primary stays stopped beside the new one
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-3"] }
      db-3:
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}] }
    expect: { outcome: ok, skipped: [ start-primary ], outputs: { primary: db-3, started: [ db-2 ] } }

  - name: of two stopped primaries the later one is started
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": false, "answers": false, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}] }
    expect: { outcome: ok, outputs: { started: [ db-3 ] } }

  - name: a standby has a later timeline
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: refused, step: has-primary, message: newer data }

  - name: a standby has more WAL than the primary
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 950,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: refused, step: has-primary, message: newer data }

  - name: the primary is fenced
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
    expect: { outcome: refused, step: has-primary, message: fenced }

  - name: a standby streams from a server outside the inventory
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-9"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true }
    expect: { outcome: refused, step: only-one, message: may be the primary }

  - name: a standby is promoted meanwhile
    world:
      db-3:
        after:
          start-standbys:
            commands:
              postgres.sh leads: { stdout: "true" }
    expect: { outcome: failed, step: start-primary, message: another server runs as a primary }

  - name: a silent server may have been promoted, and nobody agrees
    world:
      db-3: { unreachable: true }
    expect: { outcome: refused, step: agree }

  - name: the commit waits
    world:
      db-1:
        commands:
          "* commit": { exit: 1, stderr: A commit waits }
    expect: { outcome: failed, step: writable }

  - name: a check is ready on a healthy cluster
    mode: check
    world:
      db-1:
        commands:
          postgres.sh leads: { stdout: "true" }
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
    expect: { outcome: ok, absent: [ is-stopped ] }

  - name: a server that cannot be read may have been promoted, and nobody agrees
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
    expect: { outcome: refused, step: agree }

  - name: a standby that was promoted and took no write does not take the place of the primary
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "forks": [{"timeline": 1, "at": 600}] }
    expect: { outcome: ok, outputs: { primary: db-1 } }

  - name: both sides of a fork have commits, and nobody agrees
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 620, "forks": [{"timeline": 1, "at": 600}], "committed": "2027-01-31 12:00:00" }
    expect: { outcome: refused, step: agree, changed: [] }
