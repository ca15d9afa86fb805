drill: etcd/quorum-loss-restore
title: Of three members one is gone, one is wiped, and one was killed right after a write
runbook: etcd/quorum-loss-restore
answers: { agree: main }
expect: { outcome: ok, duties: [ etcd-3/fence ], outputs: { source: etcd-1, members: [ etcd-1, etcd-2 ] } }

lab: { kit: etcd, hosts: &hosts { "etcd-[1:3]": { groups: [etcd] } } }

setup:
  - id: data
    hosts: etcd-1
    sudo: true
    run: { command: etcd-admin put drill/old kept, idempotent: true }
    retry: { attempts: 10 }

faults:
  - wait:                      # a leader answers before its WAL calls the write committed
      hosts: etcd-1
      until: |
        me=$(etcd-admin endpoint status | cut -d' ' -f2 | tr -d ,)
        all=$(etcd-admin member list | cut -d' ' -f5 | tr -d , | paste -sd,)
        etcd-admin --endpoints "$all" move-leader "$me"
  - wait: { hosts: etcd-1, until: etcd-admin put drill/last kept && kill -STOP "$(pgrep -x etcd)" }
  - kill: { hosts: "etcd-[1:2]", process: etcd, keep_down: true }
  - power_off: etcd-3
  - wipe_data: { hosts: etcd-2, path: /var/lib/etcd/default }

verify:
  - id: data-intact
    hosts: "etcd-[1:2]"
    sudo: true
    require:
      - command: etcd-admin get --prefix drill/ --print-value-only
        parse: lines
        timeout: 1m
        that: len(result.value) == 2
      - { command: etcd-admin member list, parse: lines, that: len(result.value) == 2, timeout: 1m }

variants:
  - name: TLS, users and a configuration file
    lab: { kit: etcd-secure, hosts: *hosts }

  - name: Debian's unit
    lab: { kit: etcd-debian, systemd: true, hosts: *hosts }

  - name: only a learner is left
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
      - wait: { hosts: etcd-1, until: etcd-admin put drill/last kept }
      - wait: { hosts: etcd-3, until: etcd-admin get --consistency=s drill/last | grep kept }
      - stop: { hosts: "etcd-[1:2]", service: etcd }
      - wipe_data: { hosts: "etcd-[1:2]", path: /var/lib/etcd/default }
    expect: { outcome: ok, outputs: { source: etcd-3 } }
    verify:
      - id: data-intact
        hosts: etcd
        require: { command: etcd-admin get drill/last --print-value-only, that: result.value == "kept", timeout: 1m }

  - name: a stopped member would bring the quorum back
    faults:
      - stop: { hosts: etcd-2, service: etcd }
      - power_off: etcd-3
    expect: { outcome: refused, step: safe, message: etcd/start-members, unchanged: [ etcd-1, etcd-2 ] }
    verify: []

  - name: a kubelet is in charge
    faults:
      - run:
          hosts: etcd-1
          command: |
            mkdir -p /etc/kubernetes/manifests
            printf 'metadata:\n  labels:\n    component: etcd\n' >/etc/kubernetes/manifests/etcd.yaml
      - power_off: "etcd-[2:3]"
    expect: { outcome: refused, step: ready, message: the kubelet runs it as a static pod, unchanged: [ etcd-1 ] }
    verify: []
