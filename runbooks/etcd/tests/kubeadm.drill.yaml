drill: etcd/kubeadm
title: Of three nodes of a control plane, one is off, and one has lost its data and boots after its fence
runbook: etcd/quorum-loss-restore
answers: { agree: main }
expect: { outcome: ok, changed: [ restart-client ], duties: [ etcd-3/fence ], outputs: { members: [ etcd-1 ] } }
params: { lost: etcd-2 }
lab: { kit: etcd-kubeadm, hosts: { "etcd-[1:3]": { groups: [etcd, nodes] } } }

setup:
  - { id: data, hosts: etcd-1, sudo: true, run: etcd-admin put drill/old kept }

faults:
  - power_off: etcd-3
  - run: { hosts: etcd-2, command: sv -w 20 down kubelet && pkill -KILL -x etcd && rm -r /var/lib/etcd/member }
  - { power_off: etcd-2, before: tidy }
  - { power_on: etcd-2, after: tidy }

verify:
  - id: data-intact
    hosts: etcd-1
    sudo: true
    require: { command: etcd-admin get drill/old --print-value-only, that: result.value == "kept", timeout: 1m }
  - id: fence-holds
    hosts: etcd-2
    sudo: true
    require: { service: "kubelet:etcd.yaml", that: result.state == "stopped" and result.enabled == false }
