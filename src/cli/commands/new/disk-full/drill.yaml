drill: @name@
title: The disk of one of two hosts is full, and @service@ has stopped there
runbook: @name@
answers: { agree: delete }     # what the operator types
expect: { outcome: ok, within: 1m, changed: [ delete, start ] }

lab:                           # hosts on this machine, which exist only during the drill
  kit: bare                    # they run nothing yet, and /var/lib is a disk of its own
  hosts:
    @host@-[1:2]: { groups: [ @hosts@ ] }

setup:
  - id: install                # a stand-in for the real service, with a backup of last month and one of today
    hosts: @hosts@
    sudo: true
    run: |
      mkdir -p /var/lib/@service@/backups /etc/sv/@service@
      head -c 20M /dev/zero >/var/lib/@service@/backups/old
      touch -d '30 days ago' /var/lib/@service@/backups/old
      echo today >/var/lib/@service@/backups/new
      printf '#!/bin/sh\nexec sleep infinity\n' >/etc/sv/@service@/run
      chmod 755 /etc/sv/@service@/run
      ln -s /etc/sv/@service@ /etc/service/@service@
  - id: runs
    hosts: @hosts@
    sudo: true
    wait: { within: 30s, until: { service: @service@ } }

faults:                        # what breaks; all faults: refloat schema drill
  - fill_disk: { hosts: @host@-1, path: /var/lib }
  - run: { hosts: @host@-1, command: sv stop @service@ }

verify:                        # what must hold after the run
  - id: is-free
    hosts: @hosts@
    sudo: true
    require:
      - { service: @service@ }
      - { disk: /var/lib, that: result.free_percent >= 5 }
      - { path: /var/lib/@service@/backups/new, message: a new file was deleted }

variants:
  - name: nothing is broken
    faults: []
    expect: { outcome: refused, step: is-full, code: symptom-absent, unchanged: [ @host@-1, @host@-2 ] }
    verify: []
