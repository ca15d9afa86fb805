runbook: nomad/rolling-restart
title: Restart Nomad servers one by one
description: |
  For servers that hang, have run out of files, or must read a new certificate or setting. The sick ones go first, and the
  leader last. It refuses a restart that would cost the quorum, and changes no setting. Tasks on these hosts keep running.
owner: platform-team
risk: reversible
applies_to: { group: nomad_servers }
include: nomad/access

params:
  only: { type: hosts, of: servers, optional: true, description: The servers to restart; by default all }

diagnose:
  survey: nomad/survey
  rank: rejoin
  when: found.ways.restart.recommended
  left_out: "{{found.ways.restart.left_out}}"
  params: { only: "{{found.to_restart}}" }
  does: Restart Nomad on {{join(found.to_restart)}}, one at a time

steps:
  - stage: Read the servers
    id: cluster                # refuses if the quorum needs one of them, or if one would not start again
    inspect: { system: nomad, require: restart, pick: [ sick, followers, last, guide, awaited, following ] }

  - stage: Restart the servers
    id: roll
    title: Restart one server at a time, the leader last
    hosts: [ sick, followers, last ]
    rolling: 1
    steps:
      - id: now                # refuses if the quorum needs it now
        title: Read the servers again
        inspect: { again: cluster, require: restart }
      - id: stop
        title: Stop Nomad
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 30s }
        undo: none
        why: The next step starts it, with the same data and settings.
      - id: start
        title: Start Nomad
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        undo: none
        why: It ran before.
      - id: is-up
        title: Does Nomad answer?
        wait:
          within: 2m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until: { http: { api: nomad, path: "/v1/status/leader?stale" }, message: Nomad does not answer; read its log }
      - id: is-back
        title: Does it follow the leader, with its vote?
        when: not empty(outputs.now.are.led)
        wait:
          within: 3m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until:
            - http: { api: nomad, path: "/v1/status/leader?stale" }
              parse: json
              that: not empty(result.body)
              message: it knows no leader; see `refloat diagnose`
            - http: { api: nomad, path: /v1/operator/raft/configuration }
              parse: json
              that: result.body.Servers.any(s => s.ID == outputs.server.node_id and (s.Voter or outputs.server.more.is_observer))
              message: it is no voter; see `refloat diagnose`

  - stage: Prove that Nomad works
    include: nomad/works

outputs:
  restarted: union(targets.sick, targets.followers, targets.last).map(h => h.name)
