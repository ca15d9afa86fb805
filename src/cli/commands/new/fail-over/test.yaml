test: @name@
inventory:                     # simulated hosts: nothing connects to yours
  @host@-[1:2]: { groups: [ @hosts@ ] }

params: { failed: @host@-1, standby: @host@-2 }
answers: { is-off: @host@-1 }  # what the operator types

world:                         # what the hosts are like
  @host@-1: { unreachable: true, services: { @service@: running } }
  @host@-2: { services: { @service@: disabled } }

cases:
  - name: the host is gone, and the standby takes over
    expect: { outcome: ok, changed: [ start ], duties: [ @host@-1/fence ] }

  - name: the host answers, and its service is down
    world: { @host@-1: { unreachable: false, services: { @service@: stopped } } }
    expect: { outcome: ok, changed: [ fence, start ], skipped: [ is-off ], duties: [] }

  - name: it runs
    world: { @host@-1: { unreachable: false } }
    expect: { outcome: refused, step: is-down, code: symptom-absent, unchanged: [ @host@-1, @host@-2 ] }

  - name: nobody says that the host is off
    answers: { is-off: null }
    expect: { outcome: refused, step: is-off, unchanged: [ @host@-2 ] }

  - name: the standby has no such service
    world: { @host@-2: { services: { @service@: null } } }
    expect: { outcome: refused, step: is-installed }

  - name: it does not start on the standby
    world: { @host@-1: { unreachable: false, services: { @service@: stopped } }, @host@-2: { refuses: start } }
    expect: { outcome: failed, step: start, undone: [ fence ] }

  - name: the nightly check is ready, with nothing to recover
    mode: check
    world: { @host@-1: { unreachable: false } }
    expect: { outcome: ok, absent: [ is-down ] }
