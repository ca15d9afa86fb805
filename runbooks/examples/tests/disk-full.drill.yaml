drill: examples/disk-full
title: An old dump fills the disk
runbook: examples/disk-full
params: { host: web-1, mount: /srv/data, mib: 1 }
answers: { which: /srv/data/old dump.sql }
expect: { outcome: ok, changed: [ delete ] }

lab: { kit: web, hosts: { web-1: { groups: [ web ] } } }

setup:
  - { id: disk, hosts: web, sudo: true, run: mkdir /srv/data && mount -t tmpfs -o size=20m data /srv/data }

faults:
  - &fill
    run:
      hosts: web
      command: |
        cd /srv/data
        fallocate -l 12M "old dump.sql"
        for name in old $'caf\351' $'line\nbreak'; do fallocate -l 2M "$name"; done
        touch -d "last week" ./*
        fallocate -l 1500K today.log

verify:
  - id: only-that
    hosts: web
    require: [ { path: /srv/data/old dump.sql, that: not result.exists }, { path: /srv/data/old } ]

variants:
  - name: the file is written while the question is open
    faults: [ *fill, { after: which, run: { hosts: web, command: echo more >>"/srv/data/old dump.sql" } } ]
    expect: { outcome: refused, step: unchanged, changed: [] }
    verify: &kept [ { id: kept, hosts: web, require: { path: /srv/data/old dump.sql } } ]

  - name: all files are new
    faults: [ *fill, { run: { hosts: web, command: touch /srv/data/* } } ]
    expect: { outcome: handed-over, step: none, changed: [] }
    verify: *kept

  - name: a program holds the file open
    faults: [ *fill, { run: { hosts: web, command: setsid -f sleep 600 <"/srv/data/old dump.sql" >/dev/null 2>&1 } } ]
    expect: { outcome: failed, step: freed }
