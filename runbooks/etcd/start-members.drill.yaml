drill: etcd/start-members
title: All three members are down, and one has a new address
runbook: etcd/start-members
expect: { outcome: ok, changed: [ start, address ] }

lab: { kit: etcd, hosts: &hosts { "etcd-[1:3]": { groups: [etcd] } } }

setup:
  - id: data
    hosts: etcd-1
    sudo: true
    run: { command: etcd-admin put drill/old kept, idempotent: true }
    retry: { attempts: 10 }

faults:
  - stop: { hosts: etcd, service: etcd }
  - new_address: { hosts: etcd-3 }

verify:
  - id: whole
    hosts: etcd
    sudo: true
    wait:
      within: 2m
      until:
        - { command: etcd-admin get drill/old --print-value-only, that: result.value == "kept", timeout: 30s }
        - command: etcd-admin member list
          parse: lines
          timeout: 30s
          that:
            - len(result.value) == 3
            - result.value.any(line => line.contains(concat(host.address, ":2380")) and line.ends_with("false"))

variants:
  - name: TLS, users and a configuration file
    lab: { kit: etcd-secure, hosts: *hosts }

  - name: Debian's unit
    lab: { kit: etcd-debian, systemd: true, hosts: *hosts }

  - name: a learner never got its vote
    faults:
      - stop: { hosts: etcd-3, service: etcd }
      - wipe_data: { hosts: etcd-3, path: /var/lib/etcd/default }
      - wait:
          hosts: etcd-1
          until: etcd-admin member remove "$(etcd-admin member list | grep etcd-3 | cut -d, -f1)"
      - wait: { hosts: etcd-1, until: "etcd-admin member add etcd-3 --learner --peer-urls http://10.66.0.13:2380" }
      - run:
          hosts: etcd-3
          command: sed -i 's/^exec etcd/& --initial-cluster-state existing/' /etc/etcd/start-etcd
      - start: { hosts: etcd-3, service: etcd }
      - wait: { hosts: etcd-3, until: etcd-admin endpoint status }
    expect: { outcome: ok, changed: [ promote ] }

  - name: too few have their data
    faults:
      - stop: { hosts: etcd, service: etcd }
      - wipe_data: { hosts: "etcd-[2:3]", path: /var/lib/etcd/default }
    expect: { outcome: refused, step: safe, message: etcd/quorum-loss-restore, unchanged: [ etcd-1, etcd-2, etcd-3 ] }
    verify: []
