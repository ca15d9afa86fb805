drill: nomad/second-outage
title: A restored region is stopped, loses its quorum again, and gets a copy of that recovery back
runbook: nomad/quorum-loss
lab: { kit: nomad, hosts: { "nomad-[1:3]": { groups: [nomad_servers] } } }
params: { lost: "nomad-[2:3]", discard_data: true }
answers: { agree: global, force/agree: global, restore/agree: global, back/agree: replace }

setup:
  - { id: votes, use: { runbook: nomad/proof } }
  - id: save                   # the old history goes far beyond the snapshot
    hosts: nomad-1
    sudo: true
    timeout: 5m
    run: |
      nomad-api cli operator snapshot save /var/tmp/drill.snap
      for n in $(seq 100); do nomad-api var/drill/late -X PUT -d "{ \"Items\": { \"n\": \"$n\" } }" >/dev/null; done
  - { id: down, hosts: nomad_servers, sudo: true, service: &stopped { name: nomad, state: stopped, kill_after: 200ms } }
  - { id: force, use: { runbook: nomad/quorum-loss, params: { lost: "nomad-[2:3]", discard_data: true } } }
  - { id: crash, hosts: nomad-1, sudo: true, service: *stopped }
  - id: restore
    use:
      runbook: nomad/snapshot-restore
      params: { snapshot: /var/tmp/drill.snap, snapshot_host: nomad-1, discard_data: true }
  - { id: write, hosts: nomad-1, sudo: true, run: nomad-api cli var put drill/restored a=b }
  - { id: stop, hosts: nomad_servers, sudo: true, service: *stopped }
  - { id: found, use: { runbook: nomad/survey } }
  - id: is-sound
    require: { that: [ empty(outputs.found.damaged), len(outputs.found.to_start) == 3, empty(outputs.found.start_loses) ] }

faults: []
expect: { outcome: ok, outputs: { survivors: [ nomad-1 ] } }

verify:
  - { id: later, hosts: nomad-1, sudo: true, run: nomad-api var/drill/restored && nomad-api cli var put drill/later a=b }
  - id: copy
    hosts: nomad-1
    sudo: true
    gather: { path: { command: "set -- /var/lib/nomad/server.before-*.tar.gz && echo $2" } }
  - { id: back, use: { runbook: nomad/snapshot-restore, params: { snapshot: "{{outputs.copy.path}}", snapshot_host: nomad-1 } } }
  - id: as-kept
    hosts: nomad-1
    sudo: true
    run: |
      nomad-api var/drill/old && nomad-api var/drill/restored && ! nomad-api var/drill/later && ! nomad-api var/drill/late
