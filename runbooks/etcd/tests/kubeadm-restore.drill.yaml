drill: etcd/kubeadm-restore
title: The database of the only node of a control plane is damaged, and only its image has etcd's programs
runbook: etcd/backup-restore
params: { backup: /var/tmp/backup, backup_host: etcd-1 }
answers: { agree: main }
expect: { outcome: ok }
lab: { kit: etcd-kubeadm, hosts: { etcd-1: { groups: [etcd, nodes] } } }

setup:
  - { id: data, hosts: etcd-1, sudo: true, run: etcd-admin put drill/old kept && etcd-admin snapshot save /var/tmp/backup }

faults:
  - damage_data: { hosts: etcd-1, path: /var/lib/etcd/member/snap/db }

verify:
  - id: data-intact
    hosts: etcd-1
    sudo: true
    require:
      - { command: etcd-admin get drill/old --print-value-only, that: result.value == "kept", timeout: 1m }
      - { command: "etcdctl version || echo none", that: result.value == "none" }
