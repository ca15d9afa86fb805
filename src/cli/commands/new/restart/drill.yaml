drill: @name@
title: "@service@ is down on one of two hosts"
runbook: @name@
expect: { outcome: ok, within: 1m, changed: [ restart ] }

lab:                           # hosts on this machine, which exist only during the drill
  kit: bare                    # they run nothing yet; other kits: refloat lab up --help
  hosts:
    @host@-[1:2]: { groups: [ @hosts@ ] }

setup:
  - id: install                # a stand-in for the real service
    hosts: @hosts@
    sudo: true
    run: |
      mkdir /etc/sv/@service@
      printf '#!/bin/sh\nexec sleep infinity\n' >/etc/sv/@service@/run
      chmod 755 /etc/sv/@service@/run
      ln -s /etc/sv/@service@ /etc/service/@service@
  - id: runs
    hosts: @hosts@
    sudo: true
    wait: { within: 30s, until: { service: @service@ } }

faults:                        # what breaks; all faults: refloat schema drill
  - run: { hosts: @host@-1, command: sv stop @service@ }

verify:                        # what must hold after the run
  - id: runs-everywhere
    hosts: @hosts@
    sudo: true
    require: { service: @service@ }

variants:
  - name: nothing is broken
    faults: []
    expect:
      outcome: refused
      step: is-down
      code: symptom-absent
      message: runs on all hosts
      unchanged: [ @host@-1, @host@-2 ]
    verify: []
