drill: consul/second-outage
title: A restored datacenter is stopped, loses its quorum again, and gets a copy of that recovery back
runbook: consul/quorum-loss
lab: { kit: consul, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }
params: { lost: "consul-[2:3]", discard_data: true }
answers: { agree: dc1, force/agree: dc1, restore/agree: dc1, back/agree: replace }

setup:
  - { id: votes, use: { runbook: consul/healthy } }
  - id: save                   # the old history goes far beyond the snapshot
    hosts: consul-1
    run: |
      consul kv put saved 1
      consul snapshot save /var/tmp/drill.snap
      echo "[$(seq -s, -f '{"key":"late/%g","value":"eA=="}' 200)]" | consul kv import - >/dev/null
  - { id: down, hosts: consul_servers, sudo: true, service: &stopped { name: consul, state: stopped, kill_after: 200ms } }
  - { id: force, use: { runbook: consul/quorum-loss, params: { lost: "consul-[2:3]", discard_data: true } } }
  - { id: crash, hosts: consul-1, sudo: true, service: *stopped }
  - { id: restore, use: { runbook: consul/snapshot-restore, params: { snapshot: /var/tmp/drill.snap, data_is_useless: true } } }
  - { id: write, hosts: consul-1, run: consul kv put restored 1 }
  - { id: stop, hosts: consul_servers, sudo: true, service: *stopped }
  - { id: found, use: { runbook: consul/survey } }
  - id: is-sound
    require: { that: [ empty(outputs.found.damaged), len(outputs.found.to_start) == 3, empty(outputs.found.start_loses) ] }

faults: []
expect: { outcome: ok, outputs: { survivors: [ consul-1 ] } }

verify:
  - { id: later, hosts: consul-1, run: consul kv get restored && consul kv put later 1 }
  - { id: copy, hosts: consul-1, gather: { path: { command: "set -- /var/lib/consul.before-*.tar.gz && echo $2" } } }
  - { id: back, use: { runbook: consul/snapshot-restore, params: { snapshot: "{{outputs.copy.path}}" } } }
  - id: as-kept
    hosts: consul-1
    run: consul kv get saved && consul kv get restored && ! consul kv get later && ! consul kv get late/1
