drill: nomad/rejoin
title: The data of a server is damaged; it gets that of the leader
runbook: nomad/rejoin
params: { returning: nomad-3, discard_data: true }
answers: { agree: "yes" }
expect: { outcome: ok, changed: [ move, start ] }
lab: { kit: nomad, systemd: true, hosts: &three { "nomad-[1:3]": { groups: [nomad_servers] } } }

faults:
  - stop: { hosts: nomad-3, service: nomad }
  - damage_data: { hosts: nomad-3, path: /var/lib/nomad/server/raft/raft.db }
  - &led { wait: { hosts: "nomad-[1:2]", until: "nomad-api cli var put -force drill/newer a=b" } }

verify:
  - id: votes
    hosts: nomad-3
    sudo: true
    require:
      - { command: nomad-api cli var get -item=from drill/old, that: result.value == "before", timeout: 1m }
      - { command: "nomad-api cli operator raft list-peers | grep -c ' true '", that: result.value == "3", timeout: 1m }

variants:
  - name: a server with ACLs and TLS has a new address
    lab: { kit: nomad-secure, hosts: *three }
    params: { discard_data: false }
    faults:
      - stop: { hosts: nomad-3, service: nomad }
      - new_address: { hosts: nomad-3 }
      - *led
    expect: { outcome: ok, skipped: [ move ] }
