runbook: nomad/quorum-loss
title: Recover a Nomad region that lost quorum
description: |
  Most servers are gone for good and no leader can be elected. The survivors get the same `raft/peers.json`, are started
  together, and elect a leader among themselves. Writes that reached only the lost servers are lost, and uncommitted log
  entries become committed. The keystore stays on every server.
owner: platform-team
risk: destructive
applies_to: { group: nomad_servers, at_least: 2 }
include: raft/lost

params:
  lost: { type: hosts, of: nomad_servers, min: 0, description: Servers that failed for good and will never rejoin }

rehearse: { params: { lost: "servers[1:]" } }

diagnose:
  survey: nomad/survey
  rank: force
  when: found.force
  params:
    lost: "{{found.lost}}"
    unlisted: "{{found.gone}}"
    discard_data: "{{not empty(found.damaged)}}"
    allow_outsider: "{{found.outsider}}"
  does: >-
    {{#if empty(found.unknown_copies)}}Make{{else}}If the data of {{join(found.unknown_copies)}} is gone for good,
    make{{/if}} {{found.survivors.join(" and ")}} the whole cluster, and fence the others
  loses: writes that {{found.survivors.join(" and ")}} never got

steps:
  - include: nomad/recovery          # read each server's settings and Raft state

  - id: about
    title: Name Nomad and its runbooks for the messages
    set: { product: Nomad, start: nomad/start -p stopped, rejoin: nomad/rejoin, to_compare: "" }

  - id: who
    pick:
      fenceable: { from: lost, reachable: true, at_least: 0 }
      to_stop: { from: [ survivors, fenceable ] }
      awaited: { from: survivors }

  - id: survivors-answer
    title: Can the survivors be reached?
    require:
      that: targets.survivors.all(h => h.name in targets.up)
      message: a survivor cannot be reached; bring it back, or name it in `lost`

  - id: lost-quorum
    title: Does this runbook fit the outage?
    symptom:
      every:                   # a live probe, so `still` can ask again
        hosts: to_stop
        http: { api: nomad, path: "/v1/status/leader?stale" }
        parse: json
        optional: true         # a Nomad that is down knows no leader
        that: empty(result.body)
      message: there is still a leader

  - include: raft/compare-copies     # pick the survivor with the newest data
  - include: raft/minority           # are the survivors too few to elect a leader?
  - include: nomad/reads-peers       # will Nomad read peers.json?
  - include: raft/safe-to-force      # does it fit the Raft configuration, and is the newest data kept?
  - include: raft/confirm-loss       # say what may be lost, and ask
  - { id: anchor, pick: { anchor: { from: newest } } }
  - include: raft/fence-now          # stop the lost servers for good: now,
  - include: nomad/fence             # or when they come back
  - include: raft/lost-is-down

  - id: recover
    title: Stop the survivors, write peers.json, start them
    on_failure: undo           # newest first: what was started is stopped, the file goes, what ran runs again
    steps:
      - include: raft/stop
      - { include: raft/backup, hosts: newest }
      - include: raft/write-peers
      - include: nomad/restart

  - include: nomad/works             # they vote at their addresses, and a write is read back

outputs:
  leader: outputs.cluster.leader
  voters: outputs.cluster.voters
  survivors: targets.survivors.map(s => s.name)
  failure_tolerance: len(targets.survivors) - majority(targets.survivors)
  backup: concat(targets.newest.one.name, ":", targets.newest.one.outputs.server.data_dir, ".before-", run.id, ".tar.gz")
  next: '"the lost servers do not vote: nomad/rejoin adds them again, and nomad/add-servers adds new ones"'
