drill: @name@
title: The host that runs @service@ loses power
runbook: @name@
params: { failed: @host@-1, standby: @host@-2 }
answers: { is-off: @host@-1 }  # what the operator types
expect: { outcome: ok, within: 2m, changed: [ start ], duties: [ @host@-1/fence ] }

lab:                           # hosts on this machine, which exist only during the drill
  kit: bare                    # they run nothing yet; other kits: refloat lab up --help
  hosts:
    @host@-[1:2]: { groups: [ @hosts@ ] }

setup:
  - id: install                # a stand-in for the real service; `down` keeps it from starting by itself
    hosts: @hosts@
    sudo: true
    run: |
      mkdir /etc/sv/@service@
      printf '#!/bin/sh\nexec sleep infinity\n' >/etc/sv/@service@/run
      chmod 755 /etc/sv/@service@/run
      touch /etc/sv/@service@/down
      ln -s /etc/sv/@service@ /etc/service/@service@
  - id: runs-on-first
    hosts: @host@-1
    sudo: true
    service: { name: @service@, state: started, enabled: true }

faults:                        # what breaks; all faults: refloat schema drill
  - power_off: @host@-1

verify:                        # what must hold after the run
  - id: runs-on-standby
    hosts: @host@-2
    sudo: true
    require: { service: @service@, that: [ result.state == "running", result.enabled ] }

variants:
  - name: only the service is down
    faults:
      - run: { hosts: @host@-1, command: sv stop @service@ }
    expect: { outcome: ok, within: 1m, changed: [ fence, start ], skipped: [ is-off ], duties: [] }

  - name: nothing is broken
    faults: []
    expect: { outcome: refused, step: is-down, code: symptom-absent, unchanged: [ @host@-1, @host@-2 ] }
    verify: []
