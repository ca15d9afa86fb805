drill: vault/quorum-loss
title: Two of three servers lose power; the third recovers with unseal keys
runbook: vault/quorum-loss
lab: { kit: vault, hosts: &three { "vault-[1:3]": { groups: [vault_servers] } } }
params: { lost: "vault-[2:3]" }
answers: { holders: "yes", agree: "yes", key: "{{values.init.keys}}" }

faults:
  - &off { power_off: "vault-[2:3]" }
  - &noticed                   # whoever led needs a moment to see that nobody follows
    wait: { hosts: vault-1, until: "vault-api sys/leader | grep -q '\"is_self\":false'" }
expect: { outcome: ok, duties: [ vault-2/fence, vault-3/fence ] }

verify:
  - id: works
    hosts: vault-1
    sudo: true
    timeout: 3m
    run: |
      read -r VAULT_ADDR </etc/vault-api
      read -r VAULT_TOKEN </root/token
      export VAULT_ADDR VAULT_TOKEN VAULT_CACERT=/etc/vault.d/tls/ca.pem
      export VAULT_CLIENT_CERT=/etc/vault.d/tls/vault.pem VAULT_CLIENT_KEY=/etc/vault.d/tls/vault.key
      vault write secret/after value=written
      [ "$(vault read -field=value secret/canary)" = kept ]
      vault-api sys/storage/raft/configuration >/tmp/peers
      jq -e '.data.config.servers | all(.voter) and length < 3' /tmp/peers

variants:
  - name: with transit auto-unseal
    lab: &transit
      kit: vault-transit
      hosts: { "vault-[1:3]": { groups: [vault_servers] }, seal-1: { groups: [vault_seal] } }
    answers: { keep-away: "yes" }

  - name: the seal's service is sealed
    lab: *transit
    faults:
      - *off
      - *noticed
      - run: { hosts: seal-1, command: vault-api sys/seal -X PUT }
    expect: { outcome: refused, step: can-start, message: is sealed, unchanged: [ vault-1 ] }
    verify: []

  - name: two of four survive and the others are fenced, with systemd and settings in JSON and variables
    lab: { kit: vault-json, systemd: true, hosts: { "vault-[1:4]": { groups: [vault_servers] } } }
    params: { lost: "vault-[3:4]" }
    faults:
      - kill: { hosts: "vault-[3:4]", process: vault, keep_down: true }
      - wait: { hosts: "vault-[1:2]", until: "vault-api sys/leader | grep -q '\"is_self\":false'" }
    expect: { outcome: ok, changed: [ fence-service, fence-data, fence-state ], duties: [] }

  - name: the survivor lags, and the two that are sealed have newer data
    faults:
      - stop: { hosts: vault-1, service: vault }
      - wait: { hosts: vault-2, until: "vault-api secret/newer -d '{\"value\": \"x\"}'" }
      - restart: { hosts: "vault-[2:3]", service: vault }
    expect:
      outcome: refused
      step: keeps-newest
      message: vault/unseal -p only=vault-2:vault-3
      unchanged: [ vault-1, vault-2, vault-3 ]
    verify: []
