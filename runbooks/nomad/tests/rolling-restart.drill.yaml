drill: nomad/rolling-restart
title: One server hangs, and all three restart
runbook: nomad/rolling-restart
lab: { kit: nomad-secure, hosts: { "nomad-[1:3]": { groups: [nomad_servers] } } }

faults:
  - run: { hosts: nomad_servers, command: "pgrep -x nomad >/var/tmp/old-process" }
  - pause: { hosts: nomad-3, process: nomad }
  - wait: { hosts: nomad-1, timeout: 2m, until: "nomad-api var/drill/led -m 3 -X PUT -d '{ \"Items\": { \"is\": \"x\" } }'" }
expect: { outcome: ok, changed: [ stop, start ] }

verify:
  - id: is-new
    hosts: nomad_servers
    run: |
      new=$(pgrep -x nomad)
      [ "$new" != "$(cat /var/tmp/old-process)" ]

variants:
  - name: nomad config validate finds an error behind that of a missing flag
    lab: { kit: nomad-flags, hosts: { "nomad-[1:3]": { groups: [nomad_servers] } } }
    faults: [ run: { hosts: nomad-2, command: "sed -i 's|^{$|{ \"plugin_dir\": \"plugins\",|' /etc/scheduler.json" } ]
    expect: { outcome: refused, step: cluster-safe, message: must be given as an absolute path, changed: [] }
    verify: []
