kit: vault
description: Vault servers with Raft storage, TLS, and three of five unseal keys

programs:
  vault: { env: REFLOAT_VAULT, help: "put Vault 1.21 or newer in PATH, or name it in REFLOAT_VAULT" }
  vault-api: { script: vault-api.sh }
  pause: { script: pause.sh }
  curl: { package: curl }
  jq: { package: jq }
  openssl: { package: openssl }

groups:
  vault_servers: { prefix: vault, required: true }
settings:
  scheme: https
  hcl: true                    # whether the settings are /etc/vault.d/vault.hcl
  names: false                 # whether Raft has host names in place of addresses, and generated node IDs
  transit: false               # whether the host of the group vault_seal unseals the servers
env:
  VAULT_TOKEN: "{{values.init.root_token}}"

values:
  ca:                          # its private key is on no host
    output: public
    run: |
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=lab -keyout ca.key \
        -out ca.pem 2>/dev/null
      cat ca.pem
  certificate:                 # one for all servers, with their names and without 127.0.0.1
    output: public
    run: |
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=vault -keyout vault.key \
        -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \
        -addext subjectAltName=DNS:{{hosts.map(h => h.name).join(",DNS:")}} 2>/dev/null
  key: { run: cat vault.key }
  foreign_key: { run: openssl rand -base64 33 }   # looks like an unseal key
  seal_token: { run: cat /proc/sys/kernel/random/uuid }

users: [ vault ]
files:
  /etc/vault.d: { folder: true, owner: vault }
  /etc/vault.d/vault.hcl: { hosts: vault_servers, when: settings.hcl, template: vault.hcl.hbs, mode: "0640" }
  /etc/vault.d/tls/ca.pem: { content: "{{values.ca}}\n" }
  /etc/vault.d/tls/vault.pem: { content: "{{values.certificate}}\n" }
  /etc/vault.d/tls/vault.key: { content: "{{values.key}}\n", mode: "0600" }
  /etc/vault-api: { content: "{{settings.scheme}}://{{host.name}}:8200\n" }
  /var/lib/vault: { folder: true, owner: vault, mode: "0750" }
services:
  vault:
    hosts: vault_servers
    command: vault server -config=/etc/vault.d
    user: vault
    enabled: not settings.transit
    before: /opt/lab/bin/pause
    systemd: { Type: notify, KillSignal: SIGINT, KillMode: process }
  seal:
    when: '"vault_seal" in host.groups'
    command: >-
      vault server -dev -dev-no-store-token -dev-listen-address=0.0.0.0:8200 -log-level=warn
    before: export VAULT_DEV_ROOT_TOKEN_ID={{values.seal_token}}
    user: vault

setup:
  seal:
    title: starting the Vault that unseals the others
    when: '"vault_seal" in host.groups'
    timeout: 2m
    until: |
      echo {{values.seal_token}} >/root/token
      vault-api sys/mounts/transit -d '{"type":"transit"}' || true
      vault-api transit/keys/unseal -X POST
  start:
    hosts: vault_servers
    when: settings.transit
    run: rm /etc/sv/vault/down && sv up vault
  listens:
    title: starting Vault
    hosts: vault_servers
    timeout: 2m
    until: vault-api sys/seal-status || { sleep 0.5; false; }
  init:
    hosts: vault_servers
    once: true
    output: secret
    parse: json
    timeout: 2m
    run: |
      kind={{"recovery" if settings.transit else "secret"}}
      vault-api sys/init -d "{\"${kind}_shares\": 5, \"${kind}_threshold\": 3}" |
        jq '{ root_token, keys: (.recovery_keys_base64 // .keys_base64) }'
  unseal:
    title: unsealing Vault
    hosts: vault_servers
    timeout: 2m
    until: |
      umask 077
      echo {{values.init.root_token}} >/root/token
      status=$(vault-api sys/seal-status)
      case {{settings.transit}}$status in
        *'"sealed":false'*) vault-api sys/leader | grep '"leader_address":"h' && exit ;;
        *'"initialized":false'*)
          {{settings.hcl}} || jq -n --arg leader {{settings.scheme}}://{{groups.vault_servers[0].name}}:8200 \
            --rawfile ca /etc/vault.d/tls/ca.pem --rawfile cert /etc/vault.d/tls/vault.pem \
            --rawfile key /etc/vault.d/tls/vault.key \
            '{ leader_api_addr: $leader, leader_ca_cert: $ca, leader_client_cert: $cert, leader_client_key: $key }' |
            vault-api sys/storage/raft/join -d @- ;;
        false*)                # only once: a server that joins stays sealed for a moment, and hangs on more keys
          [ -e /run/keys-sent ] ||
            for key in {{words(values.init.keys[0:3])}}; do vault-api sys/unseal -d "{\"key\": \"$key\"}"; done
          touch /run/keys-sent ;;
      esac
      sleep 0.5
      false
  secrets:
    hosts: vault_servers
    once: true
    timeout: 2m
    until: |
      vault-api sys/storage/raft/autopilot/configuration -d '{"server_stabilization_time": "2s"}'
      vault-api sys/mounts/secret -d '{"type": "kv"}' || true
      vault-api secret/canary -d '{"value": "kept"}'
  voters:
    title: waiting for all servers to vote
    hosts: vault_servers
    once: true
    timeout: 2m
    until: |
      voters=$(vault-api sys/storage/raft/configuration | grep -o '"voter":true' | wc -l)
      [ "$voters" = {{len(groups.vault_servers)}} ] || { sleep 0.5; false; }

data: { path: /var/lib/vault, service: vault }
new_address:
  /etc/vault.d/vault.hcl: [ cluster_addr ]
