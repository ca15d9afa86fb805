drill: etcd/outages
title: Nothing is broken; with --random, faults hit any members
runbook: etcd/survey
expect: { outcome: ok, changed: [], outputs: { state: healthy } }
lab: &three { kit: etcd, hosts: &three-hosts { "etcd-[1:3]": { groups: [etcd] } } }
faults: []

random:
  area: etcd
  labs:
    one: { weight: 2, lab: { kit: etcd, hosts: { etcd-1: { groups: [etcd] } } } }
    three: { weight: 9, lab: *three }
    five: { weight: 2, lab: { kit: etcd, hosts: { "etcd-[1:5]": { groups: [etcd] } } } }
    secure: { weight: 3, lab: { kit: etcd-secure, hosts: *three-hosts } }
    debian: { weight: 4, lab: { kit: etcd-debian, systemd: true, hosts: *three-hosts } }

  service: etcd
  data: /var/lib/etcd/default
  faults:
    kill: { weight: 4 }
    stop: { weight: 2 }
    restart: { weight: 1 }
    power_off: { weight: 5, causes: [ silent ] }
    reboot: { weight: 1 }
    partition: { weight: 2, causes: [ partition ] }
    wipe_data: { weight: 2, causes: [ no_data ] }
    damage_data: { weight: 2, causes: [ no_data ] }
    fill_disk: { weight: 1, causes: [ disk_full ] }
    new_address: { weight: 2 }
  wait_on: [ election ]

  commands:
    write: etcd-admin put "outages/$VALUE/" written
    read: set -o pipefail; etcd-admin get --prefix --keys-only outages/ | cut -d/ -f2
    leads: etcd-admin endpoint status | awk -F ', ' '$5 == "true" { leads = 1 } END { exit !leads }'
    follows: etcd-admin get --consistency=s "outages/$VALUE/" | grep -q written
    stored: |
      cd /var/lib/etcd/default || exit 0
      cat member/snap/db member/wal/*.wal log/*.wal 2>/dev/null | tr -d '\0' | grep -aoE 'outages/[0-9]+/' | cut -d/ -f2
    log: tail -n 1000 /var/log/etcd/current || journalctl -u etcd -n 1000
