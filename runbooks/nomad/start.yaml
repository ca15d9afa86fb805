runbook: nomad/start
title: Start Nomad servers that are stopped
description: |
  Starts servers that have their data, and waits until they vote. Without a leader, a majority of the voters must have
  its data; then no write is lost.
owner: platform-team
risk: reversible
applies_to: { group: nomad_servers }

params:
  stopped: { type: hosts, of: nomad_servers, min: 1, description: The servers to start }

targets: { to_run: stopped }
rehearse: { params: { stopped: "servers[-1]" } }

diagnose:
  survey: nomad/survey
  rank: start
  when: not empty(found.to_start)
  params: { stopped: "{{found.to_start}}" }
  does: Start Nomad on {{join(found.to_start)}}

steps:
  - include: nomad/recovery

  - id: is-stopped
    title: Is Nomad stopped there?
    symptom:
      that: targets.stopped.any(h => h.name in targets.halted or h.name in targets.silent)
      message: Nomad runs there

  - include: nomad/can-start

  - id: safe
    title: Is starting enough?
    require:
      - that: targets.stopped.all(h => h.name in targets.copies)
        message: a server has no usable data; nomad/rejoin adds it when there is a leader
      - that: targets.stopped.all(h => h.name not in targets.ahead) and empty(targets.split)
        message: >-
          {{join(union(targets.ahead, targets.split))}} may have writes that the others lack, and these would be
          overwritten; see `refloat diagnose`
      - that: empty(targets.following) or len(targets.stopped.filter(h => h.name not in targets.members)) <= 1
        message: several of them are not in Raft, and could elect a leader of their own; use nomad/rejoin
      - that: >-
          not empty(targets.following) or not empty(targets.unread) or len(outputs.raft.voters) == 1
          or len(targets.holders) + len(targets.alive) >= outputs.rest.majority
        message: too few voters have their data and their address; bring more back, or use nomad/quorum-loss

  - id: who
    pick:
      awaited: { from: stopped }
      anchor:                  # the leader, else a copy that will run
        from: "copies:!cut"
        highest:
          - 1 if host.name in targets.stopped or host.name not in targets.halted else 0
          - 1 if host.name in targets.hub else 0
      amnesic: { from: "blank:!halted", where: empty(targets.following), at_least: 0 }

  - id: no-leader
    title: Are the empty servers still without a leader?
    require:
      every:
        hosts: amnesic
        http: { api: nomad, path: "/v1/status/leader?stale" }
        parse: json
        optional: true
        that: empty(result.body)
      message: there is a leader now; run this again

  - id: hold-back
    title: Stop the empty servers
    why: An empty server votes for anybody, so one with older data could win. nomad/rejoin adds them afterwards.
    hosts: amnesic
    still: no-leader
    service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 10s }

  - id: start
    hosts: stopped
    service: { name: "{{outputs.server.service}}", state: started, wait: false }

  - include: nomad/works

outputs:
  leader: outputs.cluster.leader
  voters: outputs.cluster.voters
