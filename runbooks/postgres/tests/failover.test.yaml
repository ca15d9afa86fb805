test: postgres/failover
inventory: { "db-[1:3]": { groups: [ postgres ] } }
params: { primary: db-1 }
answers: { agree: db-3, fence-by-hand: done }

world:
  "db-[1:3]":
    services: { pg: stopped }
    commands:
      postgres.sh leads: { stdout: "false" }
      "* fence": {}
      "* unfence": {}
      "* promote two": { stdout: "true" }
      "* promote ''": { stdout: "true" }
      "* catch_up *": { stdout: "true" }
      "* commit": { stdout: "true" }
      "* release": {}
      postgres.sh route: { stdout: '{ "reaches": true }' }
      "* follow": { stdout: "{}" }
  db-1: { unreachable: true }
  db-2:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 700,
          "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "slot": "two" }
  db-3:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    after:
      promote:
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}] }

cases:
  - name: the standby with the most WAL is promoted, the other follows, and the fence is a duty
    expect:
      outcome: ok
      changed: [ promote, repoint, writable ]
      duties: [ db-1/fence-later ]
      commands: { db-3: [ "* promote two" ] }
      outputs: { primary: db-3, timeline: "2", following: [ db-2 ] }

  - name: a stopped standby counts
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: ok, changed: [ start, promote ], outputs: { primary: db-3 } }

  - name: a later timeline counts more than a longer log
    answers: { agree: db-2 }
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 700,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
        after:
          promote:
            commands:
              postgres.sh leads: { stdout: "true" }
              postgres.sh read:
                stdout: >-
                  { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 3,
                  "last_record": 990, "last_commit": 800, "running": true, "answers": true, "oldest": 500,
                  "forks": [{"timeline": 1, "at": 950}] }
    expect: { outcome: ok, outputs: { primary: db-2, timeline: "3" } }

  - name: of two equals, the one without a delay is promoted
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "apply_delay": 60000 }
    expect: { outcome: ok, outputs: { primary: db-3 } }

  - name: a stopped primary without commits of its own is fenced at once
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 940,
              "last_commit": 800 }
    expect: { outcome: ok, changed: [ fence ], skipped: [ fence-by-hand ], duties: [] }

  - name: commits are released if no synchronous standby is left
    world:
      db-2: { unreachable: true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "needed": 1,
              "sync_names": ["*"] }
    expect: { outcome: ok, changed: [ release, writable ] }

  - name: a standby that cannot log in does not hold the failover up
    world:
      db-2:
        commands:
          postgres.sh route: { stdout: '{ "reaches": true, "refusal": "no password" }' }
          "* follow": { stdout: '{ "reaches": true, "refusal": "no password" }' }
    expect: { outcome: ok, skipped: [ streaming ], outputs: { following: [] } }

  - name: a check is ready on a healthy cluster whose roles have changed
    mode: check
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-2"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true }
      db-2:
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true }
    expect: { outcome: ok, absent: [ primary-gone ] }

  - name: the primary runs
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "running": true, "answers": true }
    expect: { outcome: refused, step: primary-gone }

  - name: somebody has promoted a standby already
    world:
      db-2:
        commands:
          postgres.sh leads: { stdout: "true" }
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 990,
              "last_commit": 800, "running": true, "answers": true, "oldest": 500, "forks": [{"timeline": 1,
              "at": 950}] }
    expect: { outcome: refused, step: primary-gone, message: already a primary }

  - name: a standby reaches the primary, and SSH does not
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true }
    expect: { outcome: refused, step: primary-gone, message: still answers }

  - name: the primary comes back while the operator reads
    world:
      db-2:
        after:
          agree:
            commands:
              postgres.sh read:
                stdout: >-
                  { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1,
                  "last_record": 900, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
                  "streaming": true, "upstream_answers": true }
    expect: { outcome: refused, step: still-newest, message: answers again }

  - name: another standby gets ahead while the operator reads
    world:
      db-2:
        after:
          agree:
            commands:
              postgres.sh read:
                stdout: >-
                  { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1,
                  "last_record": 920, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: refused, step: still-newest, message: has received more }

  - name: somebody promotes a standby just before
    world:
      db-2:
        after:
          again:
            commands:
              postgres.sh leads: { stdout: "true" }
    expect: { outcome: refused, step: take-over, message: already a primary }

  - name: Patroni is in charge
    world:
      db-2:
        commands:
          postgres.sh read: { stdout: '{ "role": "absent", "manager": "Patroni" }' }
    expect: { outcome: refused, step: in-charge, message: Patroni is in charge }

  - name: a standby cannot be read
    world:
      db-2:
        commands:
          postgres.sh read: { stdout: '{ "role": "standby", "problem": "bad settings" }' }
    expect: { outcome: refused, step: in-charge, message: bad settings }

  - name: the stopped primary has commits of its own
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 940,
              "last_commit": 920 }
    expect: { outcome: refused, step: safe, message: postgres/start }

  - name: a person gives those commits up
    params: { discard_data: true }
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 940,
              "last_commit": 920 }
    expect: { outcome: ok, changed: [ fence, promote ] }

  - name: a damaged copy may be the newest
    world:
      db-2:
        commands:
          postgres.sh read: { stdout: '{ "role": "damaged" }' }
    expect: { outcome: refused, step: safe, message: may be the newest }

  - name: the named primary is a standby
    params: { primary: db-2 }
    expect: { outcome: refused, step: safe, message: is a standby }

  - name: the group has two clusters
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "8", "timeline": 1, "last_record": 1,
              "standby_name": "s", "upstream": ["db-1"] }
    expect: { outcome: refused, step: safe, message: two clusters }

  - name: the newest standby has a full disk
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"] }
        facts: { volume *: { full: true } }
    expect: { outcome: refused, step: safe, message: disk is full }

  - name: the newest standby listens only on localhost
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "local_only": true }
    expect: { outcome: refused, step: safe, message: listen_addresses }

  - name: a silent server may be the primary, although an older one is named
    answers: { fence-by-hand: null }
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
      db-2: { unreachable: true }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 900,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: failed, step: fence-by-hand }

  - name: a standby is refused, and the confirmation did not say so
    world:
      db-2:
        commands:
          "* follow": { stdout: '{ "reaches": true, "refusal": "no password" }' }
    expect: { outcome: failed, step: all-follow }

  - name: a cascade stays as it is
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 700,
              "standby_name": "s", "upstream": ["db-3"], "running": true, "answers": true, "streaming": true,
              "upstream_answers": true }
    expect: { outcome: ok, skipped: [ repoint ] }

  - name: nobody cuts the power of the primary
    answers: { fence-by-hand: null }
    expect: { outcome: refused, step: fence-by-hand }

  - name: the commit waits
    world:
      db-3:
        commands:
          "* commit": { exit: 1, stderr: A commit waits }
    expect: { outcome: failed, step: writable }

  - name: a standby does not follow, and the primary is still proved
    world:
      db-2:
        commands:
          "* catch_up *": { exit: 1 }
    expect: { outcome: failed, step: all-follow, changed: [ writable ] }

  - name: a copy that cannot be read may be the newest
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
    expect: { outcome: refused, step: safe, message: Input/output error }

  - name: a person gives that copy up
    params: { discard_data: true }
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "unknown", "unit": "pg", "data": "/srv/pg", "unread": "Input/output error" }
    expect: { outcome: ok, changed: [ promote ] }

  - name: a standby whose settings are too low is passed over, and not waited for
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "paused": true, "too_low": ["max_connections = 200"] }
    expect: { outcome: ok, skipped: [ streaming ], outputs: { primary: db-3, left_behind: [ db-2 ] } }

  - name: only that standby has all WAL
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true,
              "paused": true, "too_low": ["max_connections = 200"] }
    expect: { outcome: refused, step: safe, message: max_connections = 200 }

  - name: the newest standby has no free connection, and is restarted
    world:
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "crowded": true }
    expect: { outcome: ok, changed: [ shed, promote ] }

  - name: a later timeline without a commit gives way
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 2, "last_record": 650,
              "last_commit": 500, "forks": [{"timeline": 1, "at": 600}] }
      db-3:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
              "last_commit": 800, "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true }
    expect: { outcome: ok, changed: [ fence ], outputs: { primary: db-3 } }

  - name: the host of the primary has another cluster by now, and is not fenced
    world:
      db-1:
        unreachable: false
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "8", "timeline": 1, "last_record": 900,
              "last_commit": 800 }
    expect: { outcome: ok, skipped: [ fence ] }

  - name: a standby whose WAL was overwritten has its commits only while it runs
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 700,
              "standby_name": "s", "upstream": ["db-1"], "running": true, "answers": true, "overwritten": true }
    expect: { outcome: refused, step: safe, message: pg_dump }

  - name: the shorter of two standbys has another history
    world:
      db-2:
        commands:
          postgres.sh read:
            stdout: >-
              { "role": "standby", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 700,
              "last_commit": 680, "commit_mark": "41", "standby_name": "s", "upstream": ["db-1"] }
      db-3: { commands: { postgres.sh mark 680 1: { stdout: "42" } } }
    expect: { outcome: refused, step: safe, message: db-2 has commits that db-3 lacks }
