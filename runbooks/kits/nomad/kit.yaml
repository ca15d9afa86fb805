kit: nomad
description: Nomad servers with a folder of HCL files

programs:
  nomad: { env: REFLOAT_NOMAD, help: "put Nomad 1.11 in PATH, from HashiCorp or conda-forge" }
  curl: { package: curl }
  nomad-api: { script: nomad-api.sh }

groups:
  nomad_servers: { prefix: nomad, required: true }
settings:
  data: /var/lib/nomad
  api: http://127.0.0.1:4646

users: [ nomad ]
files:
  /etc/nomad.d: { folder: true, owner: nomad }
  /etc/nomad.d/server.hcl: { template: server.hcl.hbs }
  /etc/nomad-api: { content: "NOMAD_ADDR={{settings.api}}\n" }
  /var/lib/nomad: { folder: true, owner: nomad, mode: "0750" }
services:
  nomad:
    command: nomad agent -config /etc/nomad.d
    user: nomad
    systemd: { KillSignal: SIGINT, KillMode: process }

setup:
  leader:
    title: waiting for a Nomad leader
    timeout: 3m
    until: nomad-api status/leader
  ready:                       # a variable needs a keyring, which the first leader makes
    once: true
    timeout: 3m
    until: |
      nomad-api var/drill/old -X PUT -d '{ "Items": { "from": "before" } }'
      [ "$(nomad-api operator/raft/configuration | grep -o '"Voter":true' | wc -l)" = {{len(groups.nomad_servers)}} ]

data: { path: /var/lib/nomad, service: nomad }
new_address:
  /etc/nomad.d/server.hcl: [ http, rpc, serf ]
