drill: vault/pods
title: Nothing is broken; with --random, faults hit the pods and nodes of a real Kubernetes
runbook: vault/server
expect: { outcome: ok, changed: [] }
lab: &three { kit: vault-pods, hosts: { "vault-[0:2]": { groups: [nodes, vault_servers] }, control-1: { groups: [control] } } }
faults: []

random:
  area: vault
  hosts: nodes
  answers: { key: "{{values.init.keys}}" }
  labs:
    three: { weight: 2, settle: 12s, inventory: vault/pods, lab: *three }
    tls: { weight: 2, settle: 12s, inventory: vault/pods, lab: { <<: *three, kit: vault-pods-tls } }
    one:
      weight: 1
      settle: 12s
      inventory: vault/pods
      lab: { kit: vault-pods, hosts: { vault-0: { groups: [nodes, vault_servers] }, control-1: { groups: [control] } } }

  service: vault
  data: /var/lib/vault
  faults:                      # the kubelet starts what is killed; a restart and each fault of the data make the pod anew
    kill: { weight: 3 }
    restart: { weight: 2 }
    reboot: { weight: 1 }
    pause: { weight: 1, causes: [ no_answer ] }
    power_off: { weight: 3, causes: [ silent ] }
    destroy: { weight: 4, causes: [ silent, no_data ] }
    wipe_data: { weight: 4, causes: [ no_data ] }
    stale_data: { weight: 2 }
    damage_data: { weight: 2, causes: [ no_data, damaged ], path: vault.db }
    delete_others:             # their nodes register again at a boot
      like: online_change
      weight: 0
      command: |
        kubectl --kubeconfig=/etc/kubernetes/kubeconfig --namespace vault delete nodes,pods --force --grace-period=0 \
          --field-selector metadata.name!={{host.name}}
  wait_on: [ election, catching_up ]
  decide_on: [ two_histories, two_leaders, newer_data, rolled_back ]

  commands:
    write: vault-api "secret/outages/$VALUE" -m 5 -d "{\"line\":\"$VALUE $VALUE\"}"
    update: vault-api "secret/outages/$KEY" -m 5 -d "{\"line\":\"$KEY $VALUE\"}"
    delete: vault-api "secret/outages/$KEY" -m 5 -X DELETE
    read: |                    # one curl for all keys; one that was deleted meanwhile has no errors and no data
      set -o pipefail
      keys=$(vault-api 'secret/outages?list=true' --no-fail |
        jq -r 'if .errors == [] then "" else .data.keys | join(",") end') || exit
      vault-api "secret/outages/{${keys:-0}}" --no-fail --fail-early | jq -r 'select(.errors != []) | .data.line // error'
    leads: vault-api sys/leader -m 5 | grep -q '"is_self":true'
    stored: |                  # values are encrypted, and their paths are not
      LC_ALL=C grep -rahosE 'outages/[0-9]+' "$DATA/vault.db" "$DATA/raft" | cut -d/ -f2 | sort -u
    kept: |
      {
        find "$DATA"/{vault.db,raft}.* -type f -exec cat {} +
        find "$DATA"/refloat.before-*/ -type f -exec cat {} +
        for file in "$DATA"/refloat.before-*.tar.gz; do tar -xzOf "$file"; done
      } 2>/dev/null | LC_ALL=C grep -aoE 'outages/[0-9]+' | cut -d/ -f2 | sort -u
    follows: LC_ALL=C grep -aqE "outages/$VALUE([^0-9]|$)" "$DATA/vault.db"
    unlock: |                  # not a server without data, which would join
      grep -aq core/keyring "$DATA/vault.db" || exit
      for key in {{words(values.init.keys[0:2])}}; do vault-api sys/unseal -m 10 -d "{\"key\": \"$key\"}"; done
    log: cat /var/log/pods/vault_*/vault/*.log | tail -n 1000
