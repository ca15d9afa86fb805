runbook: nomad/rejoin
title: Bring Nomad servers back into a cluster that has a leader
description: |
  For servers that were fenced, removed or wiped, have moved, or have damaged data. They start one at a time, and get
  the data from the leader. Their keystore, gossip keys and node ID stay.
owner: platform-team
risk: destructive
applies_to: { group: nomad_servers, at_least: 2 }

params:
  returning: { type: hosts, of: nomad_servers, min: 1, description: The servers to bring back }
  discard_data:
    type: bool
    default: false
    description: Whether to move Raft data aside that is damaged, or may have writes that the cluster lacks

targets: { to_run: returning, awaited: returning }
rehearse: { params: { returning: "servers[-1]" } }

diagnose:
  - survey: nomad/survey
    rank: rejoin
    when: not empty(found.returning)
    params: { returning: "{{found.returning}}" }
    does: Join {{join(found.returning)}} to the cluster, and wait for the vote
  - survey: nomad/survey
    rank: replace
    when: not empty(found.useless)
    params: { returning: "{{found.useless}}", discard_data: true }
    does: Move the damaged data of {{join(found.useless)}} aside, and copy that of the leader

steps:
  - include: nomad/recovery
  - include: nomad/forwards

  - id: is-outside
    title: Is one of them outside the cluster?
    symptom:
      that: targets.returning.any(h => h.name not in targets.in_place)
      message: they vote, and follow the leader

  - include: nomad/leads
  - include: nomad/can-start

  - id: who
    pick:
      useless: { from: "damaged:ahead:&returning", at_least: 0 }
      emptied: { from: "blank:&halted:useless:&returning", at_least: 0 }

  - id: keeps-data
    title: Can their data be used?
    require:
      that: params.discard_data or empty(targets.useless)
      message: >-
        the data of {{join(targets.useless)}} is damaged, or may have writes that the cluster lacks. To move it aside,
        add `-p discard_data=true`

  - id: set-aside
    title: Move the useless data aside
    hosts: useless
    steps:
      - id: agree
        confirm:
          message: |
            The Raft data of {{join(targets.useless)}} is moved aside, and replaced by that of the leader.
            Writes that the leader does not have are lost.
      - id: stop
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 10s }
      - id: move
        move: { from: "{{outputs.server.raft_dir}}", to: "{{outputs.server.raft_dir}}.failed-{{run.id}}" }

  - id: forget
    title: Take the empty servers out of Raft
    why: They must not vote before they have the data again.
    hosts: anchor
    for_each: targets.emptied.filter(h => h.name in targets.members).map(h => h.outputs.in.entry.id)
    undo: none
    timeout: 20s
    retry: { attempts: 3, delay: 1s }   # the autopilot may remove it first, and the request then fails
    http: { api: nomad, path: "/v1/operator/raft/peer?id={{item}}", method: DELETE, ok_status: [ 200, 500 ] }
    done_when:
      http: { api: nomad, path: /v1/operator/raft/configuration }
      parse: json
      that: result.body.Servers.all(s => s.ID != item)

  - include: nomad/keep-copy
  - include: nomad/bring-in
  - include: nomad/works

outputs:
  leader: outputs.cluster.leader
  voters: outputs.cluster.voters
