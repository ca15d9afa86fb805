drill: consul/rolling-restart
title: One server hangs, and all three restart
runbook: consul/rolling-restart
lab: { kit: consul-secure, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }

faults:
  - run: { hosts: consul_servers, command: "pgrep -x consul >/var/tmp/old-process" }
  - pause: { hosts: consul-3, process: consul }
  - wait: { hosts: consul-1, timeout: 2m, until: consul-admin kv put drill/led x }
expect: { outcome: ok, changed: [ stop, start ] }

verify:
  - id: is-new
    hosts: consul_servers
    run: |
      new=$(pgrep -x consul)
      [ "$new" != "$(cat /var/tmp/old-process)" ]
