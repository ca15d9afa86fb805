drill: nomad/fence-returned
title: A server votes that the note of a forced quorum has given up
runbook: nomad/fence-returned
lab: { kit: nomad, hosts: { "nomad-[1:3]": { groups: [nomad_servers] } } }
params: { lost: nomad-3 }
answers: { agree: "yes", accept-fence: "yes" }

faults:
  - kill: { hosts: nomad-3, process: nomad, keep_down: true }   # so that it does not lead
  - wait: { hosts: nomad-1, timeout: 2m, until: "nomad-api cli var put -force drill/led a=b" }
  - run: { hosts: nomad-3, command: sv up nomad }
  - wait: { hosts: nomad-3, timeout: 2m, until: "nomad-api cli var put -force drill/led a=b && nomad-api cli operator raft list-peers | grep '^nomad-3.* true '" }
  - run:
      hosts: nomad-1
      command: |
        lost=$(nomad-api cli operator raft list-peers | awk '/^nomad-3/ { print $2 }')
        printf '{ "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "kept": "%s", "lost": [ "%s" ], %s }' "$(cat /var/lib/nomad/server/node-id)" "$lost" \
          '"entry": { "term": 1, "index": 0 }, "checksums": []' >/var/lib/nomad/server.given-up.json
expect: { outcome: ok }

verify:
  - id: is-fenced
    hosts: nomad-3
    sudo: true
    run: |
      ls -d /var/lib/nomad/server/raft.fenced-*
      [ ! -e /var/lib/nomad/server/raft ] && ! pgrep -x nomad
