runbook: consul/join-agents
title: Join client agents that know no server
description: |
  An agent uses `retry_join` only when it starts, so one that has lost all servers stays alone. This joins it to the
  servers that have a leader. It restarts nothing, and changes no setting.
owner: platform-team
risk: reversible
applies_to: { group: consul_servers }
include: consul/recovery

params:
  agents: { type: hosts, min: 0, default: "all:!all", description: "Hosts with client agents; default: none" }

diagnose:
  survey: consul/survey
  rank: rejoin
  when: found.ways.join_agents.recommended
  params: { servers: "{{found.servers}}", agents: "{{found.apart}}" }
  does: Join the client agents on {{join(found.apart)}} to the servers

steps:
  - stage: Read the agents
    id: cluster                # refuses without a leader, and a host that is no client agent
    inspect: { system: consul, servers: [ servers, agents ], require: join, pick: [ following ] }

  - stage: Check that it is safe
    id: is-apart
    title: Does an agent know no server?
    symptom:
      count:
        hosts: agents
        http: { api: consul, path: /v1/status/leader }
        that: result.status == 500
        at_least: 1
      message: each agent in `agents` knows a server

  - stage: Join the agents
    id: join
    title: Join the servers
    hosts: agents
    timeout: 60s
    env: { CONSUL_HTTP_TOKEN: "{{params.recovery_token ?? params.token}}" }
    run:
      command: consul join {{words(targets.following.map(h => h.outputs.server.serf_address))}}
      idempotent: true
    undo: none
    why: It only tells the agent where the servers are.

  - stage: Prove that the agents work
    id: served
    title: Does a read through each agent reach the leader?
    hosts: agents
    wait:
      within: 60s
      until:
        http: { api: consul, path: "/v1/catalog/node/refloat?consistent" }
        that: result.status == 200
        message: a read through it fails; read its log

outputs:
  joined: targets.agents.map(h => h.name)
