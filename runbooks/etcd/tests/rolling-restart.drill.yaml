drill: etcd/rolling-restart
title: One server hangs, and all three restart
runbook: etcd/rolling-restart
lab: { kit: etcd-secure, hosts: { "etcd-[1:3]": { groups: [etcd] } } }

faults:
  - run: { hosts: etcd, command: "pgrep -x etcd >/var/tmp/old-process" }
  - pause: { hosts: etcd-3, process: etcd }
  - wait: { hosts: etcd-1, timeout: 2m, until: etcd-admin put drill/led x }
expect: { outcome: ok, changed: [ stop, start ] }

verify:
  - id: is-new
    hosts: etcd
    run: |
      new=$(pgrep -x etcd)
      [ "$new" != "$(cat /var/tmp/old-process)" ]

variants:
  - name: the user may only write below refloat/
    params: { user: ops }
    setup:
      - id: user
        hosts: etcd-1
        sudo: true
        run: |
          etcd-admin user add ops --interactive=false </etc/etcd/password
          etcd-admin role add keys
          etcd-admin role grant-permission keys readwrite --prefix refloat/
          etcd-admin user grant-role ops keys

  - name: the user may only read
    params: { user: ops }
    setup:
      - id: user
        hosts: etcd-1
        sudo: true
        run: |
          etcd-admin user add ops --interactive=false </etc/etcd/password
          etcd-admin role add keys
          etcd-admin role grant-permission keys read --prefix refloat/
          etcd-admin user grant-role ops keys
    faults: []
    expect: { outcome: refused, step: cluster-safe, message: ops lacks the right to write, changed: [] }
    verify: []
