drill: vault/snapshot-restore
title: Two servers have lost their data and the third has corrupt data; a snapshot is left
runbook: vault/snapshot-restore
lab: { kit: vault, hosts: &three { "vault-[1:3]": { groups: [vault_servers] } } }
params: { snapshot: /var/vault.snap, snapshot_host: vault-2 }
answers:
  holders: "yes"
  agree: "yes"
  recover/by-hand/keys/key: "{{values.init.keys}}"
  join/holders: "yes"
  join/agree: "yes"
  join/by-hand/keys/key: "{{values.init.keys}}"

setup:
  - &save
    id: save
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
    answers: { recover/by-hand/keys/key: not a key }
    faults: [ *stop ]
    expect: { outcome: failed, step: keys, undone: [ start, aside ] }
    verify:
      - { id: back, hosts: vault_servers, sudo: true, run: grep -aq /later /var/lib/vault/raft/raft.db }

  - name: the wrong side was forced, and the other comes back from its fenced copy
    params: { snapshot: "{{outputs.copy.path}}", discard_data: true }
    answers: { force/holders: "yes", force/agree: "yes", force/recover/by-hand/keys/key: "{{values.init.keys}}" }
    setup:
      - { id: behind, hosts: vault-1, sudo: true, service: { name: vault, state: stopped, kill_after: 200ms } }
      - id: theirs
        hosts: vault-2
        sudo: true
        run: { command: "vault-api secret/theirs -d '{\"a\": 1}'", idempotent: true }
        retry: { attempts: 60, delay: 1s }
      - { id: down, hosts: "vault-[2:3]", sudo: true, service: { name: vault, state: stopped, kill_after: 200ms } }
      - { id: force, use: { runbook: vault/quorum-loss, params: { lost: "vault-[2:3]", discard_data: true } } }
      - { id: ours, hosts: vault-1, sudo: true, run: "! vault-api secret/theirs && vault-api secret/ours -d '{\"a\": 1}'" }
      - id: copy
        hosts: vault-2
        sudo: true
        gather:
          path: { command: ls -d /var/lib/vault/raft.fenced-* }
          sum: &sum { command: cksum /var/lib/vault/raft.fenced-*/raft.db /var/lib/vault/vault.db.fenced-* }
    faults: []
    expect: { outcome: ok, changed: [ clone, aside, place ] }
    verify:
      - { id: back, hosts: vault_servers, sudo: true, run: vault-api secret/theirs && ! vault-api secret/ours }
      - { id: untouched, hosts: vault-2, sudo: true, require: { <<: *sum, that: result.value == setup.copy.sum } }

  - name: the active server takes the snapshot
    lab: *two
    params: { token: "{{outputs.least.value}}" }
    answers: { agree: replace }
    setup:
      - *save
      - id: least
        hosts: vault-2
        sudo: true
        sensitive: true
        run: |
          jq -Rs '{ policy: . }' /etc/least-policy.hcl >/tmp/policy
          vault-api sys/policies/acl/least -d @/tmp/policy
          made=$(vault-api auth/token/create -d '{"policies": ["least"], "no_default_policy": true}')
          echo "$made" | jq -r .auth.client_token
    faults: []
    expect: { outcome: ok, changed: [ save, replace ], skipped: [ other-keys ] }

  - name: rebuilt servers were initialized with new keys
    lab: &one { kit: vault, hosts: { vault-2: { groups: [vault_servers] } } }
    params: { token: "{{outputs.init.value}}", discard_data: true }
    answers: { online/other-keys/reopen/by-hand/keys/key: "{{values.init.keys}}" }
    setup:
      - { id: save, hosts: vault-2, sudo: true, run: vault-api sys/storage/raft/snapshot -o /var/vault.snap }
      - { id: wipe, hosts: vault-2, sudo: true, run: "sv -w 60 stop vault && rm -r /var/lib/vault/* && sv start vault" }
      - { id: up, hosts: vault-2, sudo: true, wait: { within: 1m, until: { command: vault-api sys/seal-status } } }
      - id: init
        hosts: vault-2
        sudo: true
        sensitive: true
        run: |
          made=$(vault-api sys/init -d '{"secret_shares": 1, "secret_threshold": 1}')
          vault-api sys/unseal -d "$(echo "$made" | jq '{ key: .keys[0] }')" >/dev/null
          timeout 60 sh -c 'until vault-api sys/health; do sleep 0.2; done' >/dev/null
          echo "$made" | jq -r .root_token
    faults: []
    expect: { outcome: ok, changed: [ save, replace, read-seal ] }
    verify: [ { id: works, hosts: vault-2, sudo: true, run: vault-api secret/canary } ]

  - name: the request ends at http_read_timeout
    lab: *one
    setup:
      - id: save
        hosts: vault-2
        sudo: true
        run: |
          printf '{"a": "%s"}' "$(head -c 500000 /dev/urandom | base64 -w 0)" >/tmp/large
          for key in $(seq 80); do vault-api secret/$key -d @/tmp/large; done
          vault-api sys/storage/raft/snapshot -o /var/vault.snap
    faults:
      - *stop
      - wipe_data: { hosts: vault-2, path: /var/lib/vault }
      - run: { hosts: vault-2, command: "sed -i '/^listener/a http_read_timeout = \"100ms\"' /etc/vault.d/vault.hcl" }
    expect: { outcome: failed, step: recover/seed/restore, message: "`http_read_timeout` ends a request after 100ms", undone: [ start ] }
    verify: []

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
    expect: { outcome: refused, step: is-whole, message: is corrupt, unchanged: [ vault-1, vault-2 ] }
    verify: []

  - name: slow-start           # three times the limit of its wait
    faults:
      - *stop
      - damage_data: { hosts: vault-1, path: /var/lib/vault }
      - wipe_data: { hosts: "vault-[2:3]", path: /var/lib/vault }
      - start: { hosts: vault-2, service: vault }
      - slow_start: { hosts: vault-1, process: vault, by: 6m }
    expect: { outcome: ok }
