drill: vault/fence-returned
title: The old servers unseal themselves, and are a second cluster
runbook: vault/fence-returned
lab: { kit: vault-transit, hosts: { "vault-[1:3]": { groups: [vault_servers] }, seal-1: { groups: [vault_seal] } } }
params: { lost: "vault-[2:3]" }
answers: { agree: "yes", accept-fence: "yes", force/agree: "yes" }

setup:                         # as if they had been away during the recovery
  - { id: down, hosts: vault_servers, sudo: true, service: { name: vault, state: stopped, kill_after: 200ms } }
  - { id: force, use: { runbook: vault/quorum-loss, params: { lost: "vault-[2:3]", discard_data: true } } }
faults:
  - run: { hosts: "vault-[2:3]", command: cd /var/lib/vault && mv raft.fenced-* raft && mv vault.db.fenced-* vault.db }
  - partition: [ vault-1, "vault-[2:3]" ]
  - start: { hosts: "vault-[2:3]", service: vault }
  - wait: { hosts: vault-2, timeout: 2m, until: "vault-api secret/theirs -d '{\"a\": 1}'" }
expect: { outcome: ok, changed: [ late-data ], unchanged: [ vault-1 ] }

verify:
  - { id: is-fenced, hosts: "vault-[2:3]", sudo: true, run: "[ ! -e /var/lib/vault/raft ] && ! pgrep -x vault" }
