drill: nomad/quorum-loss
title: Two of three servers with ACLs and TLS lose power; the third recovers with its data
runbook: nomad/quorum-loss
params: { lost: "nomad-[2:3]" }
answers: { agree: global }
expect: { outcome: ok, duties: [ nomad-2/fence, nomad-3/fence ], outputs: { voters: [ nomad-1.global ] } }
lab: { kit: nomad-secure, hosts: &three { "nomad-[1:3]": { groups: [nomad_servers] } } }

faults:
  - &has-all { wait: { hosts: nomad_servers, until: "nomad-api 'var/drill/old?stale'" } }
  - power_off: "nomad-[2:3]"
  - restart: { hosts: nomad-1, service: nomad }   # it then knows no token
  - &no-leader { wait: { hosts: nomad-1, until: "[ $(nomad-api 'status/leader?stale' | wc -c) = 2 ]" } }

verify:
  - &old-data
    id: old-data
    hosts: nomad-1
    sudo: true
    require: { command: nomad-api cli var get -item=from drill/old, that: result.value == "before", timeout: 1m }

variants:
  - name: two of five survive, with flags and other ports
    lab: { kit: nomad-flags, hosts: { "nomad-[1:5]": { groups: [nomad_servers] } } }
    params: { lost: "nomad-[3:5]" }
    answers: { agree: eu }
    faults: [ *has-all, power_off: "nomad-[3:5]", *no-leader,
      wait: { hosts: nomad-2, until: "[ $(nomad-api 'status/leader?stale' | wc -c) = 2 ]" } ]
    expect: { outcome: ok, outputs: { survivors: [ nomad-1, nomad-2 ] } }

  - name: all are stopped under another unit, and every keystore stays
    lab: { kit: nomad-custom, systemd: true, hosts: *three }
    params: { discard_data: true }
    faults: [ *has-all, stop: { hosts: nomad_servers, service: scheduler } ]
    expect: { outcome: ok, changed: [ fence-service, fence-data ], duties: [] }
    verify:
      - *old-data
      - { id: keystore, hosts: nomad_servers, sudo: true, require: { path: /var/lib/scheduler/server/keystore/notes } }

  - name: the survivor lags, and the two that crashed have newer data
    faults:
      - *has-all
      - kill: { hosts: nomad-1, process: nomad, keep_down: true }
      - wait: { hosts: nomad-2, until: "nomad-api cli var put -force drill/newer a=b" }
      - kill: { hosts: "nomad-[2:3]", process: nomad, keep_down: true }
    expect:
      outcome: refused
      step: keeps-newest
      message: nomad/start -p stopped=nomad-2:nomad-3
      unchanged: [ nomad-1, nomad-2, nomad-3 ]
    verify: []
