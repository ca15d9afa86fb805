test: postgres/server
inventory: { "db-[1:3]": { groups: [ postgres ] } }

world:
  db-1:
    commands:
      postgres.sh read:
        stdout: >-
          { "role": "primary", "unit": "pg", "data": "/srv/pg", "system": "7", "timeline": 1, "last_record": 900,
          "last_commit": 800, "running": true, "answers": true, "user": "postgres", "port": 5433 }
  db-2:
    commands:
      postgres.sh read: { stdout: '{ "role": "absent", "manager": "Patroni" }' }
  db-3: { unreachable: true }

cases:
  - name: each server that can be reached is read
    expect: { outcome: ok, changed: [], outputs: { names: [ db-1, db-2 ] } }

  - name: a reading that fails is no empty server
    world:
      db-1:
        commands:
          postgres.sh read: { exit: 1, stderr: no setpriv }
    expect: { outcome: refused, step: see }
