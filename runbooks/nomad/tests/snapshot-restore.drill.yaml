drill: nomad/snapshot-restore
title: Three servers with ACLs and TLS have lost their disks, and there is a snapshot
runbook: nomad/snapshot-restore
params: { snapshot: /var/tmp/drill.snap, snapshot_host: nomad-1 }
answers: { agree: global }
expect: { outcome: ok, changed: [ start, restore, canary ] }
lab: { kit: nomad-secure, hosts: &three { "nomad-[1:3]": { groups: [nomad_servers] } } }

setup:
  - id: save
    hosts: nomad-1
    sudo: true
    run: |
      nomad-api cli operator snapshot save /var/tmp/drill.snap
      nomad-api cli operator snapshot save -redact /var/tmp/redacted.snap
      nomad-api var/drill/late -X PUT -d '{ "Items": { "from": "after" } }'

faults:
  - &down { kill: { hosts: nomad_servers, process: nomad, keep_down: true } }
  - &wiped { wipe_data: { hosts: nomad_servers, path: /var/lib/nomad } }

verify:
  - &as-saved
    id: as-saved
    hosts: nomad_servers
    sudo: true
    require:
      - { command: "nomad-api 'var/drill/old?stale'", parse: json, that: result.value.Items.from == "before" }
      - { command: "nomad-api 'vars?stale'", parse: json, that: len(result.value) == 1 }
      - { command: "find /var/lib/nomad -name 'restore-*'", that: empty(result.value) }

variants:
  - name: they have formed an empty cluster by themselves
    lab: { kit: nomad, systemd: true, hosts: *three }
    params: { discard_data: true }
    faults:
      - *down
      - *wiped
      - start: { hosts: nomad_servers, service: nomad }
      - wait: { hosts: nomad_servers, until: nomad-api status/leader }
    expect: { outcome: ok, changed: [ save, replace ] }

  - name: the last server leads
    answers: { agree: replace }
    faults:
      - wait:
          hosts: nomad-1
          until: nomad-api cli operator raft transfer-leadership -peer-id "$(nomad-api operator/raft/configuration |
            jq -r '.Servers[] | select(.Node == "nomad-3.global") | .ID')"
      - wait: { hosts: nomad-3, until: "nomad-api agent/self | jq -e '.stats.nomad.leader == \"true\"'" }
    expect: { outcome: ok, changed: [ save, replace ] }

  - name: with ACLs, the empty cluster knows no token
    params: { discard_data: true }
    faults:
      - *down
      - *wiped
      - start: { hosts: nomad_servers, service: nomad }
      - wait: { hosts: nomad_servers, until: nomad-api status/leader }
    expect: { outcome: ok, changed: [ stop, put-aside, restore ] }

  - name: the wrong side was forced, and the other comes back from its fenced copy
    params: { snapshot: "{{outputs.copy.path}}", snapshot_host: nomad-2 }
    answers: { agree: replace, force/agree: global }
    setup:
      - { id: votes, use: { runbook: nomad/proof, params: { token: "{{params.token}}" } } }
      - { id: behind, hosts: nomad-1, sudo: true, service: { name: nomad, state: stopped, kill_after: 200ms } }
      - id: theirs
        hosts: nomad-2
        sudo: true
        run: { command: nomad-api cli var put -force drill/theirs a=b, idempotent: true }
        retry: { attempts: 30, delay: 1s }
      - { id: down, hosts: "nomad-[2:3]", sudo: true, service: { name: nomad, state: stopped, kill_after: 200ms } }
      - id: force
        use: { runbook: nomad/quorum-loss, params: { lost: "nomad-[2:3]", discard_data: true, token: "{{params.token}}" } }
      - { id: ours, hosts: nomad-1, sudo: true, run: "! nomad-api var/drill/theirs && nomad-api cli var put drill/ours a=b" }
      - id: copy
        hosts: nomad-2
        sudo: true
        gather:
          path: { command: ls -d /var/lib/nomad/server/raft.fenced-* }
          sum: &sum { command: cksum /var/lib/nomad/server/raft.fenced-*/raft.db }
    faults: []
    expect: { outcome: ok, changed: [ replay, save, replace ], unchanged: [ nomad-3 ] }
    verify:
      - { id: back, hosts: nomad-1, sudo: true, run: nomad-api var/drill/theirs && ! nomad-api var/drill/ours }
      - { id: untouched, hosts: nomad-2, sudo: true, require: { <<: *sum, that: result.value == setup.copy.sum } }

  - name: their data is corrupt, and they have no servers to join
    lab: { kit: nomad-flags, hosts: *three }
    params: { discard_data: true }
    answers: { agree: eu }
    faults: [ *down, damage_data: { hosts: nomad_servers, path: /var/lib/nomad/server/raft/raft.db } ]
    verify:
      - *as-saved
      - { id: kept, hosts: nomad_servers, sudo: true, require: { command: ls /var/lib/nomad/server/raft.replaced-*/raft.db } }

  - name: the snapshot is redacted, and the variables are given up
    lab: &one { kit: nomad-secure, hosts: { nomad-1: { groups: [nomad_servers] } } }
    params: { snapshot: /var/tmp/redacted.snap, without_keys: true }
    expect: { outcome: ok, changed: [ restore, new-key, canary ] }
    verify:
      - { id: again, hosts: nomad-1, sudo: true, service: { name: nomad, state: restarted } }
      - id: writes
        hosts: nomad-1
        sudo: true
        wait: { within: 1m, until: { command: nomad-api cli var put -force drill/new a=b } }

  - name: the copy of the snapshot is lost, and the old data is back
    lab: *one
    params: { discard_data: true }
    faults:
      - *down
      - { before: restore, run: { hosts: nomad-1, command: rm /var/lib/nomad/server/*.snap } }
    expect: { outcome: failed, step: restore, undone: [ put-aside ] }
    verify:
      - { id: again, hosts: nomad-1, sudo: true, service: { name: nomad, state: started } }
      - { id: all, hosts: nomad-1, sudo: true, wait: { within: 1m, until: { command: nomad-api var/drill/late } } }

  - name: the cluster works, and must not be replaced
    lab: *one
    params: { discard_data: true, beside_leader: false }
    faults: []
    expect: { outcome: refused, step: nobody-leads, unchanged: [ nomad-1 ] }
    verify: []

  - name: the snapshot is cut short
    lab: *one
    faults: [ *down, *wiped, run: { hosts: nomad-1, command: truncate -s 1000 /var/tmp/drill.snap } ]
    expect: { outcome: refused, step: cluster-safe, message: corrupt, unchanged: [ nomad-1 ] }
    verify: []

  - name: slow-start           # three times the limit of its wait
    faults:
      - *down
      - *wiped
      - slow_start: { hosts: nomad-1, process: nomad, by: 15m }
    expect: { outcome: ok }
