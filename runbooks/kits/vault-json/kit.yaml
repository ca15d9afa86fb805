kit: vault-json
description: Vault with settings in JSON and variables, generated node IDs, client certificates, and no retry_join
extends: vault
settings: { hcl: false }

files:
  /etc/vault.d/server.json:
    hosts: vault_servers
    content: |
      {
        "disable_mlock": true,
        "listener": [ { "tcp": {
          "address": "0.0.0.0:8200",
          "tls_cert_file": "/etc/vault.d/tls/vault.pem",
          "tls_key_file": "/etc/vault.d/tls/vault.key",
          "tls_client_ca_file": "/etc/vault.d/tls/ca.pem",
          "tls_require_and_verify_client_cert": true
        } } ],
        "storage": { "raft": {
          "performance_multiplier": "2", "autopilot_reconcile_interval": "2s", "autopilot_update_interval": "2s"
        } }
      }
  /etc/vault.d/vault.env:
    hosts: vault_servers
    content: |
      VAULT_RAFT_PATH=/var/lib/vault
      VAULT_API_ADDR="https://{{host.name}}:8200"
      VAULT_CLUSTER_ADDR="https://{{host.address}}:8201"
services:
  vault:
    hosts: vault_servers
    command: vault server -config /etc/vault.d/server.json
    user: vault
    before: set -a; . /etc/vault.d/vault.env
    systemd: { Type: notify, KillSignal: SIGINT, KillMode: process, EnvironmentFile: /etc/vault.d/vault.env }

new_address:
  /etc/vault.d/vault.env: [ VAULT_CLUSTER_ADDR ]
