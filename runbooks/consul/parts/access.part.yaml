part: consul/access
description: How to reach Consul on a server. The runbook's first step is `server`, which uses consul/server.
needs: { steps: [ server ] }
include: raft/copies

params:
  token:
    type: secret
    env: CONSUL_HTTP_TOKEN
    optional: true
    description: "Where ACLs are on: a management token. To diagnose, one that may read `agent` and `operator` will do"

vars:
  pod_state:                   # for an inventory that enters pods by its own command
    type: string
    default: '{{"listed" if outputs.server.in_pod else ""}}'
    description: As in raft/pods

defaults:
  sudo: true                   # Consul's data, certificates and processes belong to its own user
  env:                         # read from each server; null values are omitted
    PATH: "{{outputs.server.path}}"
    CONSUL_HTTP_ADDR: "{{outputs.server.http_addr}}"
    CONSUL_HTTP_TOKEN: "{{params.token}}"
    CONSUL_CACERT: "{{outputs.server.ca}}"
    CONSUL_CAPATH: "{{outputs.server.ca_path}}"
    CONSUL_CLIENT_CERT: "{{outputs.server.cert}}"
    CONSUL_CLIENT_KEY: "{{outputs.server.key}}"
    CONSUL_TLS_SERVER_NAME: "{{outputs.server.tls_server_name}}"
    RAFT_PROCESS: consul agent   # for agents.sh and raft.sh
    RAFT_STATS: >-
      [ -n "${CONSUL_RECOVERY_TOKEN-}" ] && CONSUL_HTTP_TOKEN=$CONSUL_RECOVERY_TOKEN timeout 12 consul info
      || timeout 12 consul info
