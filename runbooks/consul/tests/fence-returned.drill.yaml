drill: consul/fence-returned
title: A server votes that the note of a forced quorum has given up
runbook: consul/fence-returned
lab: { kit: consul, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }
params: { lost: consul-3 }
answers: { agree: "yes", accept-fence: "yes" }

faults:
  - kill: { hosts: consul-3, process: consul, keep_down: true }   # so that it does not lead
  - wait: { hosts: consul-1, timeout: 2m, until: "consul kv put drill/led x" }
  - run: { hosts: consul-3, command: sv up consul }
  - wait: { hosts: consul-3, timeout: 2m, until: "consul kv put drill/led x && consul operator raft list-peers | grep '^consul-3.* true '" }
  - run:
      hosts: consul-1
      command: |
        lost=$(consul operator raft list-peers | awk '/^consul-3/ { print $2 }')
        printf '{ "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "kept": "%s", "lost": [ "%s" ], %s }' "$(cat /var/lib/consul/node-id)" "$lost" \
          '"entry": { "term": 1, "index": 0 }, "checksums": []' >/var/lib/consul.given-up.json
expect: { outcome: ok }

verify:
  - id: is-fenced
    hosts: consul-3
    sudo: true
    run: |
      ls -d /var/lib/consul/raft.fenced-*
      [ ! -e /var/lib/consul/raft ] && ! pgrep -x consul
