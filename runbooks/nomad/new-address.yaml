runbook: nomad/new-address
title: Tell Raft the new address of the only Nomad voter
description: |
  Nomad corrects the address of a server by removing it from Raft and adding it again, which the only voter cannot do. This
  restarts it with a `raft/peers.json` that has its new address. No write is lost.
owner: platform-team
risk: destructive
applies_to: { group: nomad_servers }

diagnose:
  survey: nomad/survey
  rank: rejoin
  when: found.misplaced
  does: Restart the only voter with its new address

steps:
  - include: nomad/recovery

  - id: has-moved
    title: Has the only voter moved?
    symptom:
      that:
        - len(outputs.raft.voters) == 1 and len(outputs.raft.leaders) <= 1
        - targets.best.all(h => h.name in targets.moved and h.outputs.in.entry.voter)
      message: Raft has several voters, or has the right address

  - id: who
    pick:
      survivors: { from: best }
      to_stop: { from: best }
      awaited: { from: best }
      anchor: { from: best }

  - include: nomad/reads-peers

  - id: is-placed
    require:
      every: { hosts: survivors, that: not empty(outputs.server.own_rpc_address) }
      message: its settings do not give its address; set `nomad_address` in the inventory

  - id: agree
    confirm:
      message: >-
        {{targets.anchor.one.name}} moves from {{join(outputs.raft.voters)}} to
        {{targets.anchor.one.outputs.server.rpc_address}}. Nomad takes no writes while it restarts.

  - id: recover
    title: Stop it, write peers.json, start it
    on_failure: undo
    steps:
      - id: stop
        hosts: survivors
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 10s }
      - { include: raft/backup, hosts: survivors }
      - id: peers
        hosts: survivors
        file:
          path: "{{outputs.server.raft_dir}}/peers.json"
          template: raft/peers.json.hbs
          owner: "{{outputs.server.user}}"
          mode: "0640"
      - include: nomad/restart

  - include: nomad/works

outputs:
  leader: outputs.cluster.leader
  voters: outputs.cluster.voters
