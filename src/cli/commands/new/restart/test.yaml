test: @name@
inventory:                     # simulated hosts: nothing connects to yours
  @host@-[1:2]: { groups: [ @hosts@ ] }

world:                         # what the hosts are like, and what changes after a step
  @host@-1:
    services: { @service@: stopped }
    after: { restart: { services: { @service@: running } } }
  @host@-2:
    services: { @service@: running }

cases:
  - name: it restarts where it is down
    expect: { outcome: ok, changed: [ restart ], unchanged: [ @host@-2 ] }

  - name: it runs on all hosts
    world: { @host@-1: { services: { @service@: running } } }
    expect:
      outcome: refused
      step: is-down
      code: symptom-absent
      message: runs on all hosts
      unchanged: [ @host@-1, @host@-2 ]

  - name: somebody stopped it on purpose
    world: { @host@-1: { services: { @service@: disabled } } }
    expect: { outcome: refused, step: is-wanted, message: on purpose }

  - name: the nightly check is ready, with nothing to recover
    mode: check
    world: { @host@-1: { services: { @service@: running } } }
    expect: { outcome: ok, absent: [ is-down ] }
