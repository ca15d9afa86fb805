drill: etcd/kubeadm
title: Of three nodes of a control plane, one is off, and one has lost its data and boots after its fence
runbook: etcd/quorum-loss-restore
answers: { agree: main }
expect: { outcome: ok, changed: [ restart-client ], duties: [ etcd-3/fence ], outputs: { members: [ etcd-1 ] } }
params: { lost: etcd-2 }
lab: &three { kit: etcd-kubeadm, hosts: { "etcd-[1:3]": { groups: [etcd, nodes] } } }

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

random:
  area: etcd
  labs:
    three: { weight: 3, settle: 20s, lab: *three }
    one: { weight: 1, settle: 20s, lab: { kit: etcd-kubeadm, hosts: { etcd-1: { groups: [etcd, nodes] } } } }

  service: etcd
  data: /var/lib/etcd
  faults:
    restart: { weight: 1 }
    power_off: { weight: 3, causes: [ silent ] }
    wipe_data: { weight: 2, causes: [ no_data ] }
    damage_data: { weight: 2, causes: [ no_data, damaged ], path: member/snap/db }
    bad_setting:               # the certificates of server and peer have expired
      weight: 1
      causes: [ certificate ]
      command: |
        cd /etc/kubernetes/pki/etcd
        for name in server peer; do
          cp $name.crt $name.crt.good
          openssl x509 -in $name.crt.good -x509toreq -copy_extensions copy -key $name.key |
            openssl x509 -req -copy_extensions copy -CA ca.crt -CAkey ca.key -days 0 -out $name.crt || exit
        done
      repair: cd /etc/kubernetes/pki/etcd && for file in server.crt peer.crt; do mv $file.good $file; done
  wait_on: [ election, catching_up ]
  decide_on: [ two_histories, two_leaders, newer_data, diverged ]
  restore:
    causes: [ no_data ]
    runbook: etcd/backup-restore
    params: { backup: /var/tmp/backup, backup_host: "all[0]", discard_data: "true" }

  commands:
    setup: "! etcdctl version"   # only the image has it
    backup: etcd-admin snapshot save /var/tmp/backup
    write: etcd-admin put "outages/$VALUE/" "$VALUE"
    update: etcd-admin put "outages/$KEY/" "$VALUE"
    delete: etcd-admin del "outages/$KEY/"
    read: set -o pipefail; etcd-admin get --prefix outages/ | paste - - | tr -d '\t' | awk -F / '{ print $2, $3 }'
    leads: etcd-admin endpoint status | awk -F ', ' '$5 == "true" { leads = 1 } END { exit !leads }'
    follows: etcd-admin get --consistency=s "outages/$VALUE/" | grep -q outages
    stored: |
      cd "$DATA" || exit 0
      head -qc 4M member/snap/*db member/wal/*.wal 2>/dev/null | tr -d '\0' | grep -aoE 'outages/[0-9]+/' | cut -d/ -f2
    kept: |
      cd "$DATA" || exit 0
      head -qc 4M member.*/snap/*db member.*/wal/*.wal 2>/dev/null | tr -d '\0' | grep -aoE 'outages/[0-9]+/' | cut -d/ -f2
    log: cat /var/log/pods/kube-system_etcd-*/etcd/*.log | tail -n 1000
