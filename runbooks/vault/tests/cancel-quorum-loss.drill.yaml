drill: vault/cancel-quorum-loss
title: A run has left a peers.json on a stopped server
runbook: vault/cancel-quorum-loss
lab: { kit: vault, hosts: { "vault-[1:2]": { groups: [vault_servers] } } }
params: { waiting: vault-1 }

faults:
  - kill: { hosts: vault-1, process: vault, keep_down: true }
  - run: { hosts: vault-1, command: "echo '[]' >/var/lib/vault/raft/peers.json; echo '{}' >/var/lib/vault.given-up.json" }
expect: { outcome: ok, changed: [ note, peers ], unchanged: [ vault-2 ] }

verify:
  - { id: gone, hosts: vault-1, sudo: true, run: "[ ! -e /var/lib/vault/raft/peers.json ] && [ ! -e /var/lib/vault.given-up.json ]" }
