drill: vault/second-outage
title: A restored cluster is stopped, loses its quorum again, and gets a copy of that recovery back
runbook: vault/quorum-loss
lab: { kit: vault, hosts: { "vault-[1:2]": { groups: [vault_servers] } } }
params: { lost: vault-2, discard_data: true }
answers:
  holders: "yes"
  agree: "yes"
  key: &keys "{{values.init.keys}}"
  force/holders: "yes"
  force/agree: "yes"
  force/recover/by-hand/keys/key: *keys
  restore/holders: "yes"
  restore/agree: "yes"
  restore/recover/by-hand/keys/key: *keys
  restore/join/holders: "yes"
  restore/join/agree: "yes"
  restore/join/by-hand/keys/key: *keys
  back/holders: "yes"
  back/agree: "yes"
  back/recover/by-hand/keys/key: *keys
  back/join/holders: "yes"
  back/join/agree: "yes"
  back/join/by-hand/keys/key: *keys

setup:
  - id: save                   # the old history goes far beyond the snapshot
    hosts: vault-1
    sudo: true
    timeout: 5m
    run: |
      vault-api sys/storage/raft/snapshot -o /var/vault.snap
      for n in $(seq 100); do vault-api secret/late -d "{\"n\": $n}"; done
  - { id: down, hosts: vault_servers, sudo: true, service: &stopped { name: vault, state: stopped, kill_after: 200ms } }
  - { id: force, use: { runbook: vault/quorum-loss, params: { lost: vault-2, discard_data: true } } }
  - { id: crash, hosts: vault-1, sudo: true, service: *stopped }
  - id: restore
    use: { runbook: vault/snapshot-restore, params: { snapshot: /var/vault.snap, snapshot_host: vault-1, discard_data: true } }
  - { id: write, hosts: vault-1, sudo: true, run: "vault-api secret/restored -d '{\"a\": 1}'" }
  - { id: stop, hosts: vault_servers, sudo: true, service: *stopped }
  - { id: found, use: { runbook: vault/survey } }
  - id: is-sound
    require: { that: [ empty(outputs.found.damaged), len(outputs.found.to_unseal) == 2, empty(outputs.found.unseal_loses) ] }

faults: []
expect: { outcome: ok, outputs: { survivors: [ vault-1 ] } }

verify:
  - { id: later, hosts: vault-1, sudo: true, run: "vault-api secret/restored && vault-api secret/later -d '{\"a\": 1}'" }
  - { id: copy, hosts: vault-1, sudo: true, gather: { path: { command: "set -- /var/lib/vault.before-*.tar.gz && echo $2" } } }
  - id: back
    use:
      runbook: vault/snapshot-restore
      params: { snapshot: "{{outputs.copy.path}}", snapshot_host: vault-1, discard_data: true }
  - id: as-kept
    hosts: vault_servers
    sudo: true
    run: vault-api secret/canary && vault-api secret/restored && ! vault-api secret/later && ! vault-api secret/late
