drill: vault/rolling-restart
title: One server hangs, and all three restart
runbook: vault/rolling-restart
lab: { kit: vault, hosts: { "vault-[1:3]": { groups: [vault_servers] } } }
answers: { holders: "yes", key: [ "{{values.init.keys[0]}}", "{{values.init.keys[1]}}", "{{values.init.keys[2]}}" ] }

faults:
  - run: { hosts: vault_servers, command: "pgrep -x vault >/var/tmp/old-process" }
  - pause: { hosts: vault-3, process: vault }
  - wait: { hosts: vault-1, timeout: 2m, until: "vault-api secret/led -m 3 -d '{ \"is\": \"x\" }'" }
expect: { outcome: ok, changed: [ stop, start ] }

verify:
  - id: is-new
    hosts: vault_servers
    run: |
      new=$(pgrep -x vault)
      [ "$new" != "$(cat /var/tmp/old-process)" ]
