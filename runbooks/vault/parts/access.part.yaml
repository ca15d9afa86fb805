part: vault/access
description: How to reach Vault and its data on a server. The runbook's first step is `server`, which uses vault/server.
needs: { steps: [ server ] }
include: raft/copies

params:
  servers: { type: hosts, default: vault_servers, description: "All servers of this cluster, also those that are down" }

vars:
  pod_state:                   # for an inventory that enters pods by its own command
    type: string
    default: '{{"listed" if outputs.server.in_pod else ""}}'
    description: As in raft/pods

defaults:
  sudo: true                   # Vault's data, certificates and processes belong to its own user
  env:                         # read from each server; null values are omitted
    VAULT_ADDR: "{{outputs.server.http_addr}}"
    VAULT_CACERT: "{{outputs.server.ca}}"
    VAULT_SKIP_VERIFY: "{{empty(outputs.server.ca)}}"   # the request does not leave the host
    VAULT_TLS_SERVER_NAME: "{{outputs.server.tls_server_name}}"
    VAULT_CLIENT_CERT: "{{outputs.server.cert}}"
    VAULT_CLIENT_KEY: "{{outputs.server.key}}"
    RAFT_PROCESS: '{{"bao" if basename(outputs.server.program).starts_with("bao") else "vault"}} server'
    RAFT_HOLDS: "{{outputs.server.raft_dir}}"
