drill: vault/unseal
title: One server has restarted and one is stopped; the holders make mistakes before they unseal both
runbook: vault/unseal
lab: { kit: vault, hosts: &three { "vault-[1:3]": { groups: [vault_servers] } } }

answers:
  key:
    - not a key
    - "{{values.init.keys[0]}}"
    - "{{values.init.keys[0]}}"      # the same again
    - "{{values.foreign_key}}"       # Vault counts it, and finds out with the next
    - "{{values.init.keys[1]}}"
    - "{{values.init.keys[2]}}"
    - "{{values.init.keys[3]}}"
    - "{{values.init.keys[4]}}"

faults:
  - restart: { hosts: vault-1, service: vault }
  - stop: { hosts: vault-2, service: vault }
expect: { outcome: ok, changed: [ start ], outputs: { unsealed: [ vault-1, vault-2 ] } }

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

variants:
  - name: keys that are typed at a terminal are not shown or stored
    lab: { kit: vault-operator, hosts: { vault-1: { groups: [vault_servers] } } }
    faults: [ restart: { hosts: vault-1, service: vault } ]
    expect: { outcome: ok }
    verify:
      - { id: seal, hosts: vault-1, sudo: true, service: { name: vault, state: restarted } }
      - id: search
        hosts: vault-1
        sudo: true
        timeout: 10m
        env:
          KEYS: >-
            {{values.init.keys[0]}} {{values.foreign_key}} {{values.init.keys[1]}}
            {{values.init.keys[2]}} {{values.init.keys[3]}} {{values.init.keys[4]}}
        run: typed-keys

  - name: the keys fit, and an entry of the data is corrupt
    lab: { kit: vault, hosts: { vault-1: { groups: [vault_servers] } } }
    answers: { key: "{{values.init.keys}}" }
    faults:
      - stop: { hosts: vault-1, service: vault }
      - run:
          hosts: vault-1
          command: perl -0777 -i -pe 's|(core/raft/tls.{40})(.)|$1 . ($2 ^ "\x10")|gse' /var/lib/vault/vault.db
    expect: { outcome: failed, step: readable }
    verify: [ { id: noted, hosts: vault-1, sudo: true, run: grep decryption /var/lib/vault/raft/unseal-failed } ]

  - name: all have rebooted, with systemd and settings in JSON and variables
    lab: { kit: vault-json, systemd: true, hosts: *three }
    answers: { key: "{{values.init.keys}}" }
    faults:
      - reboot: vault_servers
      - stop: { hosts: vault-3, service: vault }
    expect: { outcome: ok, outputs: { unsealed: [ vault-1, vault-2, vault-3 ] } }

  - name: under OpenBao's names, with a listener that hides addresses and wants the header of a proxy
    lab: { kit: vault, hosts: { vault-1: { groups: [vault_servers] } } }
    answers: { key: "{{values.init.keys}}" }
    faults:
      - stop: { hosts: vault-1, service: vault }
      - run:
          hosts: vault-1
          command: |
            rm -r /etc/service/vault /etc/sv/vault /etc/init.d/vault
            mkdir -p /opt/fork /etc/openbao /etc/sv/openbao
            ln -s /opt/lab/bin/vault /opt/fork/bao
            sed '/tls_key_file/a\
              redact_addresses = true\
              x_forwarded_for_authorized_addrs = "127.0.0.1,10.0.0.0/8"\
              x_forwarded_for_reject_not_present = true' /etc/vault.d/vault.hcl >/etc/openbao/openbao.hcl
            rm /etc/vault.d/vault.hcl
            printf '#!/bin/sh\nexec chpst -u vault /opt/fork/bao server -config=/etc/openbao/openbao.hcl\n' \
              >/etc/sv/openbao/run
            chmod +x /etc/sv/openbao/run
            touch /etc/sv/openbao/down
            ln -s /etc/sv/openbao /etc/service/
      - wait: { hosts: vault-1, until: sv status openbao }
    expect: { outcome: ok, changed: [ start ] }
    verify:
      - { id: works, hosts: vault-1, sudo: true, run: "vault-api secret/canary -H 'X-Forwarded-For: 127.0.0.1'" }

  - name: sealed by hand, with auto-unseal
    lab: &transit
      kit: vault-transit
      hosts: { vault-1: { groups: [vault_servers] }, seal-1: { groups: [vault_seal] } }
    faults:
      - run: { hosts: vault-1, command: vault-api sys/seal -X PUT }
      - wait: { hosts: vault-1, until: "vault-api sys/seal-status | grep -q '\"sealed\":true'" }
    expect: { outcome: ok, changed: [ again ] }

  - name: the seal's service is gone
    lab: *transit
    faults:
      - power_off: seal-1
      - stop: { hosts: vault-1, service: vault }
    expect: { outcome: refused, step: cluster-safe, message: does not answer, unchanged: [ vault-1 ] }
    verify: []

  - name: two servers come back from older disk images, and the holders make mistakes
    faults: &restored
      - run: { hosts: "vault-[2:3]", command: sv pause vault; cp -a /var/lib/vault /var/image; sv cont vault }
      - wait: { hosts: vault-1, until: "vault-api secret/newer -d '{\"value\": \"x\"}'" }
      - wait: { hosts: vault-1, until: grep -aq /newer /var/lib/vault/vault.db }
      - kill: { hosts: vault_servers, process: vault, keep_down: true }
      - run:
          hosts: "vault-[2:3]"
          command: find /var/lib/vault -mindepth 1 -delete; cp -a /var/image/. /var/lib/vault
    expect: { outcome: ok, changed: [ last-key ] }
    verify: &newer [ { id: newer, hosts: vault-3, sudo: true, run: vault-api secret/newer } ]

  - name: the same with auto-unseal
    lab:
      kit: vault-transit
      hosts: { "vault-[1:3]": { groups: [vault_servers] }, seal-1: { groups: [vault_seal] } }
    faults: *restored
    expect: { outcome: ok, changed: [ start-later ] }
    verify: *newer

  - name: a lost majority returns after a recovery
    faults:
      - stop: { hosts: vault_servers, service: vault }
      - run:
          hosts: vault-1
          command: |
            echo '[{"id": "vault-1", "address": "10.66.0.11:8201"}]' >/var/lib/vault/raft/peers.json
            sv up vault
      - wait: { hosts: vault-1, until: vault-api sys/seal-status }
      - run:
          hosts: vault-1
          command: |
            for key in {{values.init.keys[0]}} {{values.init.keys[1]}} {{values.init.keys[2]}}; do
              vault-api sys/unseal -d "{\"key\": \"$key\"}"
            done
      - wait: { hosts: vault-1, until: vault-api secret/canary }
      - start: { hosts: "vault-[2:3]", service: vault }
    expect: { outcome: refused, step: cluster-safe, message: has gone on without, unchanged: [ vault-2, vault-3 ] }
