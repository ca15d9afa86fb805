drill: nomad/outages
title: Nothing is broken; with --random, faults hit any servers
runbook: nomad/survey
expect: { outcome: ok, changed: [], outputs: { state: healthy } }
lab: &three { kit: nomad, hosts: &three-hosts { "nomad-[1:3]": { groups: [nomad_servers] } } }
faults: []

random:
  area: nomad
  labs:
    one: { weight: 2, lab: { kit: nomad, hosts: { nomad-1: { groups: [nomad_servers] } } } }
    three: { weight: 6, lab: *three }
    five: { weight: 2, lab: { kit: nomad, hosts: { "nomad-[1:5]": { groups: [nomad_servers] } } } }
    secure: { weight: 4, lab: { kit: nomad-secure, hosts: *three-hosts } }
    flags: { weight: 3, lab: { kit: nomad-flags, hosts: *three-hosts } }
    systemd: { weight: 3, lab: { kit: nomad, systemd: true, hosts: *three-hosts } }

  service: nomad
  data: /var/lib/nomad
  faults:
    kill: { weight: 4 }
    stop: { weight: 2 }
    restart: { weight: 1 }
    power_off: { weight: 5, causes: [ silent ] }
    reboot: { weight: 1 }
    partition: { weight: 2, causes: [ partition ] }
    wipe_data: { weight: 2, causes: [ no_data, token ] }
    damage_data: { weight: 2, causes: [ no_data ], path: /var/lib/nomad/server/raft/raft.db }
    fill_disk: { weight: 1, causes: [ disk_full ] }
    new_address: { weight: 2 }
  wait_on: [ election, no_answer ]

  commands:
    write: |
      nomad-api "var/outages/$VALUE/x" -X PUT -d '{ "Items": { "is": "written" } }' | grep -q ModifyIndex
    read: set -o pipefail; nomad-api 'vars?prefix=outages/' | grep -oE 'outages/[0-9]+/x' | cut -d/ -f2
    follows: nomad-api "var/outages/$VALUE/x?stale"
    leads: nomad-api agent/self | grep -q '"state":"Leader"'
    stored: grep -rahoE 'outages/[0-9]+/x' /var/lib/nomad/server/raft | cut -d/ -f2
    log: tail -n 1000 /var/log/nomad/current || journalctl -u nomad -n 1000
