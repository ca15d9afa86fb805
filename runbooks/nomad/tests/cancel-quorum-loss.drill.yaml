drill: nomad/cancel-quorum-loss
title: A run has left a peers.json on a stopped server
runbook: nomad/cancel-quorum-loss
lab: { kit: nomad, hosts: { "nomad-[1:2]": { groups: [nomad_servers] } } }
params: { waiting: nomad-1 }

faults:
  - kill: { hosts: nomad-1, process: nomad, keep_down: true }
  - run: { hosts: nomad-1, command: "echo '[]' >/var/lib/nomad/server/raft/peers.json; echo '{}' >/var/lib/nomad/server.given-up.json" }
expect: { outcome: ok, changed: [ note, peers ], unchanged: [ nomad-2 ] }

verify:
  - { id: gone, hosts: nomad-1, sudo: true, run: "[ ! -e /var/lib/nomad/server/raft/peers.json ] && [ ! -e /var/lib/nomad/server.given-up.json ]" }
