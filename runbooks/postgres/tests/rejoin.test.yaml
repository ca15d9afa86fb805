test: postgres/rejoin
inventory: { "db-[1:3]": { groups: [ postgres ] } }
params: { server: db-1 }
answers: { agree: db-1 }

world:
  "db-[1:3]":
    services: { pg: stopped }
    files: { /srv/pg: { kind: directory } }
    commands:
      postgres.sh leads: { stdout: "false" }
      "* fence": {}
      "* unfence": {}
      "* catch_up *": { stdout: "true" }
      "* commit": { stdout: "true" }
      "* copy": {}
      "* checkpoint": { stdout: "true" }
      "* slots db_1": {}
      "* follow ''": {}
      "* follow db_1": {}
      "* rewind true": { stdout: "true" }
      postgres.sh size: { stdout: "1000" }
      postgres.sh conninfo: { stdout: password=hunter-two }
      postgres.sh route: { stdout: '{ "reaches": true, "may_rewind": true }' }
  db-1:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 980,
          "last_commit": 970, "rewindable": true }
  db-2:
    commands:
      postgres.sh leads: { stdout: "true" }
      postgres.sh read:
        stdout: >-
          { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
          "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1, "at": 950}],
          "senders": ["s"] }
  db-3:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 900,
          "standby_name": "s", "upstream": ["db-2"], "running": true, "answers": true, "streaming": true,
          "upstream_answers": true }

cases:
  - name: the old primary is rewound, and its commits are kept
    expect:
      outcome: ok
      changed: [ fence, rewind, repoint, start, writable ]
      skipped: [ copy ]
      commands: { db-1: [ "* rewind true" ] }
      outputs: { primary: db-2, by: a rewind }

  - name: a rewind that fails leads to a new copy
    world:
      db-1:
        commands:
          "* rewind true": { stdout: "false" }
    expect: { outcome: ok, changed: [ copy ], outputs: { by: a new copy } }

  - name: without hints it gets a new copy
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 980,
              "last_commit": 970, "rewindable": false }
    expect: { outcome: ok, changed: [ copy ], skipped: [ rewind ] }

  - name: pg_rewind cannot tell two timelines of one number apart
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 980,
              "last_commit": 970, "rewindable": true }
    expect: { outcome: ok, changed: [ copy ], skipped: [ rewind ] }

  - name: a standby that is only behind is pointed at the primary
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, changed: [ repoint ], skipped: [ fence, rewind, copy, start ] }

  - name: a standby whose WAL the primary no longer has gets a new copy
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 400,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, changed: [ copy ] }

  - name: a server without data gets a slot where slots are in use
    world:
      db-1:
        commands:
          postgres.sh read: { stdout: '{ "role": "blank", "unit": "pg", "data": "/srv/pg" }' }
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}], "senders": ["s"], "slots_in_use": true }
    expect: { outcome: ok, commands: { db-1: [ "* follow db_1" ], db-2: [ "* slots db_1" ] } }

  - name: it follows already
    params: { server: db-3 }
    expect: { outcome: refused, step: is-out, message: follows the primary }

  - name: it is the only primary
    params: { server: db-2, discard_data: true, new_copy: true }
    expect: { outcome: refused, step: is-out, message: the only primary }

  - name: it still runs as a primary
    world:
      db-1:
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true }
    expect: { outcome: refused, step: safe, message: discard_data=true }

  - name: it has a later timeline than the primary
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 3, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: refused, step: safe, message: discard_data=true }

  - name: it has another cluster
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "8", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
    expect: { outcome: refused, step: safe, message: discard_data=true }

  - name: a person gives that cluster up
    params: { discard_data: true }
    world:
      db-1:
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "8", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true }
    expect: { outcome: ok, changed: [ fence, copy ] }

  - name: no primary answers
    world:
      db-2: { unreachable: true }
    expect: { outcome: refused, step: safe, message: no primary answers }

  - name: the primary fails while the operator reads
    world:
      db-2:
        after:
          agree:
            commands:
              postgres.sh leads: { stdout: "false" }
    expect: { outcome: refused, step: leads }

  - name: it cannot log in
    world:
      db-1:
        commands:
          postgres.sh route: { stdout: '{ "reaches": true, "refusal": "no password" }' }
    expect: { outcome: refused, step: logs-in, message: no password }

  - name: there is no room for the old data
    world:
      db-2:
        commands:
          postgres.sh size: { stdout: "9000000000000000" }
    expect: { outcome: refused, step: room }

  - name: a check is ready if it is the primary
    mode: check
    params: { server: db-2 }
    expect: { outcome: ok, absent: [ is-out ] }

  - name: its data cannot be read
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
    expect: { outcome: refused, step: safe, message: Input/output error }

  - name: a person sets that data aside
    params: { discard_data: true }
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
    expect: { outcome: ok, outputs: { by: a new copy } }

  - name: without pg_rewind it gets a new copy
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 980,
              "last_commit": 970, "rewindable": true, "lacks": ["pg_rewind"] }
    expect: { outcome: ok, skipped: [ rewind ], outputs: { by: a new copy } }

  - name: without pg_basebackup nothing changes
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 980,
              "last_commit": 970, "rewindable": true, "lacks": ["pg_basebackup"] }
    expect: { outcome: refused, step: can-copy, changed: [] }

  - name: the primary has no commit since its promotion, and the old one has
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 980,
              "last_commit": 970 }
    expect: { outcome: refused, step: safe, message: discard_data=true }

  - name: a fenced primary that went back in time ends before the fork, and still cannot follow
    world:
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "fenced", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "mark": "41", "rewindable": true }
      db-2: { commands: { postgres.sh mark 900 1: { stdout: none } } }
    expect: { outcome: ok, changed: [ copy ], skipped: [ rewind ] }

  - name: a standby that cannot be compared with the primary is left alone
    world: &unproven
      db-1:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 960,
              "mark": "41" }
      db-2: { commands: { postgres.sh mark 960 2: { stdout: "unread: Permission denied" } } }
    expect: { outcome: refused, step: safe, message: Permission denied }

  - name: with discard_data, its data is set aside
    params: { discard_data: true }
    world: *unproven
    expect: { outcome: ok, changed: [ copy ] }
