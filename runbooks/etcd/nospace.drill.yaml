drill: etcd/nospace
title: Old revisions of one key fill the quota
runbook: etcd/nospace
answers: { agree: main }
expect: { outcome: ok, changed: [ compact, disarm ] }

lab: { kit: etcd, hosts: &hosts { "etcd-[1:3]": { groups: [etcd] } } }

setup:
  - id: data
    hosts: etcd-1
    sudo: true
    run: { command: etcd-admin put drill/old kept, idempotent: true }
    retry: { attempts: 10 }

faults:
  - wait:
      hosts: etcd-1
      timeout: 5m
      until: head -c 1400000 /dev/zero | tr '\0' x | etcd-admin put drill/large 2>&1 | grep 'space exceeded'
  - wait: { hosts: etcd-1, until: etcd-admin alarm list | grep NOSPACE }

verify:
  - id: writes
    hosts: etcd
    sudo: true
    run: { command: etcd-admin put drill/new kept, idempotent: true }
    retry: { attempts: 10 }
  - id: kept
    hosts: etcd
    sudo: true
    require:
      - { command: etcd-admin get drill/old --print-value-only, that: result.value == "kept", timeout: 1m }
      - { command: etcd-admin alarm list, that: empty(result.value), timeout: 1m }

variants:
  - name: TLS, users and a configuration file
    lab: { kit: etcd-secure, hosts: *hosts }

  - name: current values fill it
    faults:
      - wait:
          hosts: etcd-1
          timeout: 5m
          until: head -c 1400000 /dev/zero | tr '\0' x | etcd-admin put "drill/$RANDOM" 2>&1 | grep 'space exceeded'
      - wait: { hosts: etcd-1, until: etcd-admin alarm list | grep NOSPACE }
    expect: { outcome: failed, message: the current values fill the quota }
    verify: []
