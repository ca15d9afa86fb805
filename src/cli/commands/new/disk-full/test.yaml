test: @name@
inventory:                     # simulated hosts: nothing connects to yours
  @host@-[1:2]: { groups: [ @hosts@ ] }

answers: { agree: delete }     # what the operator types

world:                         # what the hosts are like, and what changes after a step
  @hosts@:
    disks: { /var/lib: 40 }    # percent free
    services: { @service@: running }
    commands: { "find /var/lib/@service@/backups *": { stdout: "" } }
  @host@-1:
    disks: { /var/lib: 0 }
    services: { @service@: stopped }
    commands:
      "find /var/lib/@service@/backups *":
        stdout: |
          /var/lib/@service@/backups/may 1
          /var/lib/@service@/backups/may 2
      "rm -f *": {}
    after: { delete: { disks: { /var/lib: 30 } } }

cases:
  - name: old files are deleted where the disk is full
    expect:
      outcome: ok
      changed: [ delete, start ]
      unchanged: [ @host@-2 ]
      commands: { @host@-1: [ "rm -f -- '/var/lib/@service@/backups/may 1' '/var/lib/@service@/backups/may 2'" ] }

  - name: no disk is full
    world: { @host@-1: { disks: { /var/lib: 5 } } }
    expect: { outcome: refused, step: is-full, code: symptom-absent, unchanged: [ @host@-1, @host@-2 ] }

  - name: something else fills the disk
    world: { @host@-1: { commands: { "find /var/lib/@service@/backups *": { stdout: "" } } } }
    expect: { outcome: refused, step: is-old, message: find out what fills the disk }

  - name: the operator does not agree
    answers: { agree: null }
    expect: { outcome: refused, step: agree, unchanged: [ @host@-1, @host@-2 ] }

  - name: the old files were too small
    world: { @host@-1: { after: { delete: { disks: { /var/lib: 1 } } } } }
    expect: { outcome: failed, step: delete, message: still full }

  - name: the nightly check is ready, with nothing to recover
    mode: check
    world: { @host@-1: { disks: { /var/lib: 40 }, services: { @service@: running } } }
    expect: { outcome: ok, absent: [ is-full ] }
