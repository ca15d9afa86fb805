test: postgres/members
inventory: { a: { address: 10.0.0.1 }, b: { address: 10.0.0.2 } }
params: { hosts: all }

world:
  b: { unreachable: true }
  a:
    facts: { launch *: {} }
    commands:
      postgres.sh read: { stdout: '{ "role": "primary", "running": true, "answers": true, "downstream": [ "10.0.0.2" ] }' }

cases:
  - name: a primary names the standbys that stream from it
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: false, members: [ { address: 10.0.0.2 } ] } ] } }

  - name: an idle slot may be that of a standby that it does not name
    world:
      a: { commands: { postgres.sh read: { stdout: '{ "role": "primary", "running": true, "answers": true, "idle_slots": [ "c" ] }' } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true } ] } }

  - name: a standby names its primary, and may not know all
    world: { a: { commands: { postgres.sh read: { stdout: '{ "role": "standby", "upstream": [ "b", "10.0.0.2" ] }' } } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true, members: [ { address: b } ] } ] } }

  - name: a host without a cluster is no server
    world: { a: { commands: { postgres.sh read: { stdout: '{ "role": "absent" }' } } } }
    expect: { outcome: ok, outputs: { servers: [] } }
