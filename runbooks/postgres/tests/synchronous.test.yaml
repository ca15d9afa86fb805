test: postgres/synchronous
inventory: { "db-[1:3]": { groups: [ postgres ] } }
answers: { agree: db-1 }

world:
  db-1:
    commands:
      postgres.sh leads: { stdout: "true" }
      "* release": {}
      "* require": {}
      "* commit": { stdout: "true" }
      postgres.sh read:
        stdout: >-
          { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"] }
  "db-[2:3]": { unreachable: true }

cases:
  - name: commits are released
    expect: { outcome: ok, changed: [ set, writable ], commands: { db-1: [ "* release" ] } }

  - name: the primary has not noticed yet that its standby is gone
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"],
              "senders": ["s"], "commits_wait": true }
    expect: { outcome: ok, changed: [ set ] }

  - name: the standby is required again
    params: { required: true }
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"],
              "senders": ["s"], "released": true }
    expect: { outcome: ok, commands: { db-1: [ "* require" ] } }

  - name: it is not required while it is missing
    params: { required: true }
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"],
              "released": true }
    expect: { outcome: refused, step: safe, message: commits would wait }

  - name: a standby confirms commits
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true, "needed": 1, "sync_names": ["s"],
              "senders": ["s"] }
    expect: { outcome: refused, step: is-due }

  - name: the standby is only stopped
    world:
      db-2:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: refused, step: safe, message: postgres/start }

  - name: the standby has been promoted
    world:
      db-2:
        unreachable: false
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}] }
    expect: { outcome: refused, step: has-primary, message: taken the place }
