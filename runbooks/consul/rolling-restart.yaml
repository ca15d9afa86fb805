runbook: consul/rolling-restart
title: Restart Consul servers one by one
description: |
  For servers that hang, have run out of files, or must read a new certificate or setting. The sick ones go first, and the
  leader last. It refuses a restart that would cost the quorum, and changes no setting.
owner: platform-team
risk: reversible
applies_to: { group: consul_servers }
include: consul/recovery

params:
  only: { type: hosts, of: servers, optional: true, description: The servers to restart; by default all }

diagnose:
  survey: consul/survey
  rank: rejoin
  when: found.ways.restart.recommended
  left_out: "{{found.ways.restart.left_out}}"
  params: { servers: "{{found.servers}}", only: "{{found.to_restart}}" }
  does: Restart Consul on {{join(found.to_restart)}}, one at a time

steps:
  - stage: Read the servers
    id: cluster                # refuses if the quorum needs one of them, or if one would not start again
    inspect: { system: consul, require: restart, pick: [ sick, followers, last, following ] }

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
        title: Stop Consul
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 30s }
        undo: none
        why: The next step starts it, with the same data and settings.
      - id: start
        title: Start Consul
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        undo: none
        why: It ran before.
      - id: is-up
        title: Does Consul answer?
        wait:
          within: 60s
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until: { http: { api: consul, path: /v1/status/leader }, message: Consul does not answer; read its log }
      - id: join
        title: Join the other servers
        why: Its stop was a leave, after which it may know nobody.
        when: [ outputs.server.stop_leaves, not empty(targets.following) ]
        timeout: 60s
        env: { CONSUL_HTTP_TOKEN: "{{params.recovery_token ?? params.token}}" }
        run: { command: "consul join {{words(targets.following.map(h => h.outputs.server.serf_address))}}", idempotent: true }
        undo: none
      - id: is-back
        title: Does it follow the leader, with its vote?
        when: not empty(outputs.now.are.led)
        wait:
          within: 2m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until:
            - http: { api: consul, path: /v1/operator/raft/configuration }
              parse: json
              that: >-
                result.body.Servers.any(s => s.Address == outputs.server.rpc_address
                and (s.Voter or outputs.server.observer or outputs.server.shares_zone))
              message: it is no voter; see `refloat diagnose`
            - http: { api: consul, path: "/v1/catalog/node/refloat?consistent" }
              message: a read through it fails

  - stage: Prove that Consul works
    id: proof
    title: Check that each takes a write
    use: { runbook: consul/proof, params: { servers: [ following, sick, followers, last ], token: "{{params.token}}" } }

outputs:
  restarted: union(targets.sick, targets.followers, targets.last).map(h => h.name)
