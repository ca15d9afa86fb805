drill: nomad/start
title: All three servers are killed; two are started, and elect a leader
runbook: nomad/start
params: { stopped: "nomad-[1:2]" }
expect: { outcome: ok, changed: [ start ] }
lab: { kit: nomad-flags, hosts: &three { "nomad-[1:3]": { groups: [nomad_servers] } } }

faults:
  - &has-all { wait: { hosts: nomad_servers, until: "nomad-api 'var/drill/old?stale'" } }
  - kill: { hosts: nomad_servers, process: nomad, keep_down: true }

verify:
  - &old-data
    id: old-data
    hosts: nomad-1
    sudo: true
    require: { command: nomad-api cli var get -item=from drill/old, that: result.value == "before", timeout: 1m }

variants:
  - name: a lone copy is not started beside empty servers
    params: { stopped: nomad-1 }
    faults:
      - *has-all
      - kill: { hosts: nomad_servers, process: nomad, keep_down: true }
      - wipe_data: { hosts: "nomad-[2:3]", path: /var/lib/nomad }
    expect: { outcome: refused, step: safe, message: nomad/quorum-loss }
    verify: []

  - name: a server that was started by hand is refused
    faults:
      - kill: { hosts: nomad_servers, process: nomad, keep_down: true }
      - run: { hosts: nomad-3, command: "setsid -f sh /etc/service/nomad/run </dev/null >/dev/null 2>&1" }
      - wait: { hosts: nomad-3, until: "nomad-api 'status/leader?stale'" }
    expect: { outcome: refused, step: in-charge, message: no service manager }
    verify: []
