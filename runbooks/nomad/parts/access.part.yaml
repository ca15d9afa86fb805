part: nomad/access
description: How to reach Nomad on a server. The runbook begins with `inspect`.
include: raft/copies

params:
  servers: { type: hosts, default: nomad_servers, description: "All servers of the region, also those that are down" }
  token: { type: secret, env: NOMAD_TOKEN, optional: true, description: "Where ACLs are on: a management token" }

vars:
  nomad_service: { type: string, default: nomad, description: The service to look at first }
  nomad_addr: { type: string, optional: true, description: "The URL of its API, as the host itself reaches it" }
  nomad_address: { type: string, optional: true, description: Its IP address for the other servers }

defaults:
  give_up_after: 10s
  sudo: true                   # Nomad's data, keys and processes belong to its own user
  env:                         # null values are omitted
    NOMAD_ADDR: "{{outputs.server.env.NOMAD_ADDR}}"
    NOMAD_CACERT: "{{outputs.server.env.NOMAD_CACERT}}"
    NOMAD_CLIENT_CERT: "{{outputs.server.env.NOMAD_CLIENT_CERT}}"
    NOMAD_CLIENT_KEY: "{{outputs.server.env.NOMAD_CLIENT_KEY}}"
    NOMAD_TLS_SERVER_NAME: "{{outputs.server.env.NOMAD_TLS_SERVER_NAME}}"
    PROGRAM: "{{outputs.server.env.PROGRAM}}"
    NOMAD_TOKEN: "{{params.token}}"
    RAFT_PROCESS: nomad agent  # for agents.sh, which skips a client on the same host
    RAFT_HOLDS: "{{outputs.server.raft_dir}}"
