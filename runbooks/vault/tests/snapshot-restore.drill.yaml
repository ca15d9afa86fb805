drill: vault/snapshot-restore
title: Two servers have lost their data and the third has damaged data; a snapshot is left
runbook: vault/snapshot-restore
lab: { kit: vault, hosts: &three { "vault-[1:3]": { groups: [vault_servers] } } }
params: { snapshot: /var/vault.snap, snapshot_host: vault-2 }
answers:
  holders: "yes"
  agree: "yes"
  key: "{{values.init.keys}}"
  join/holders: "yes"
  join/agree: "yes"
  join/by-hand/keys/key: "{{values.init.keys}}"

setup:
  - id: save
    hosts: vault-2
    sudo: true
    run: |
      vault-api sys/storage/raft/snapshot -o /var/vault.snap
      vault-api secret/later -d '{"value": "lost"}'

faults:
  - &stop { stop: { hosts: vault_servers, service: vault } }
  - damage_data: { hosts: vault-1, path: /var/lib/vault }
  - wipe_data: { hosts: "vault-[2:3]", path: /var/lib/vault }
  - start: { hosts: vault-2, service: vault }
expect: { outcome: ok, changed: [ aside, restore ], duties: [] }

verify:
  - id: works
    hosts: "vault-[1:2]"
    sudo: true
    run: |
      vault-api secret/canary
      if vault-api secret/later; then exit 1; fi
      vault-api secret/after -d '{"value": "written"}'
      [ ! -e /var/lib/vault/restoring.snap ]

variants:
  - name: with transit auto-unseal, and a server that is lost
    lab:
      kit: vault-transit
      hosts: { "vault-[1:3]": { groups: [vault_servers] }, seal-1: { groups: [vault_seal] } }
    params: { lost: vault-3 }
    faults:
      - *stop
      - power_off: vault-3
      - wipe_data: { hosts: "vault-[1:2]", path: /var/lib/vault }
    expect: { outcome: ok, duties: [ vault-3/fence ] }

  - name: the folders are gone, with systemd, client certificates and no retry_join
    lab: { kit: vault-json, systemd: true, hosts: { "vault-[1:2]": { groups: [vault_servers] } } }
    faults:
      - *stop
      - run: { hosts: vault_servers, command: rm -r /var/lib/vault }
    expect: { outcome: ok, changed: [ folder ] }

  - name: the keys are not those of the snapshot, and the old data comes back
    lab: &two { kit: vault, hosts: { "vault-[1:2]": { groups: [vault_servers] } } }
    params: { discard_data: true }
    answers: { key: not a key }
    faults: [ *stop ]
    expect: { outcome: failed, step: keys, undone: [ start, aside ] }
    verify:
      - { id: back, hosts: vault_servers, sudo: true, run: grep -aq /later /var/lib/vault/raft/raft.db }

  - name: a server still has its data
    lab: *two
    faults:
      - *stop
      - wipe_data: { hosts: vault-1, path: /var/lib/vault }
    expect: { outcome: refused, step: cluster-safe, message: vault/quorum-loss, unchanged: [ vault-1, vault-2 ] }
    verify: []

  - name: the snapshot is cut short
    lab: *two
    faults:
      - *stop
      - wipe_data: { hosts: vault_servers, path: /var/lib/vault }
      - run: { hosts: vault-2, command: truncate -s -2000 /var/vault.snap }
    expect: { outcome: refused, step: safe, message: is damaged, unchanged: [ vault-1, vault-2 ] }
    verify: []

  - name: slow-start           # three times the limit of its wait
    faults:
      - *stop
      - damage_data: { hosts: vault-1, path: /var/lib/vault }
      - wipe_data: { hosts: "vault-[2:3]", path: /var/lib/vault }
      - start: { hosts: vault-2, service: vault }
      - slow_start: { hosts: vault-1, process: vault, by: 6m }
    expect: { outcome: ok }
