runbook: consul/deregister-old-nodes
title: Free the names that the catalog keeps for earlier nodes
description: |
  After a rebuild or a restore, the catalog may keep an agent's name for its old node ID. The agent then registers no
  service. This takes the old node out of the catalog, with its services, and waits until the agent has registered.
owner: platform-team
risk: reversible
applies_to: { group: consul_servers }
include: consul/recovery

params:
  agents: { type: hosts, min: 0, default: "all:!all", description: "Hosts whose agents cannot register; default: none" }

diagnose:
  survey: consul/survey
  rank: rejoin
  when: found.ways.deregister.recommended
  params: { servers: "{{found.servers}}", agents: "{{found.shadowed}}" }
  does: Take the earlier nodes with the names of {{join(found.shadowed)}} out of the catalog
  loses: the services and sessions of those earlier nodes; the agents register their own

steps:
  - stage: Read the agents
    id: cluster
    inspect: { system: consul, servers: [ servers, agents ], require: settings, params: { will_write: true } }

  - id: see
    title: Read their entries in the catalog
    hosts: agents
    gather:
      id:
        http: { api: consul, path: "/v1/catalog/node/{{outputs.server.node_name}}?consistent" }
        parse: json
        value: result.body?.Node?.ID ?? ""
      services:
        http: { api: consul, path: "/v1/catalog/node/{{outputs.server.node_name}}?consistent" }
        parse: json
        value: "[] if empty(result.body?.Services) else keys(result.body.Services)"

  - stage: Check that it is safe
    id: is-shadowed
    title: Does the catalog have another ID under each name?
    symptom:
      - { that: not empty(targets.agents), message: name the agents in `agents` }
      - every:
          hosts: agents
          http: { api: consul, path: "/v1/catalog/node/{{outputs.server.node_name}}?consistent" }
          parse: json
          that: (result.body?.Node?.ID ?? "") not in ["", outputs.server.node_id]
        message: the catalog has no earlier node of its name

  - id: is-gone
    title: Is the earlier node gone?
    require:
      every:
        hosts: agents
        http: { api: consul, path: /v1/agent/members }
        parse: json
        that:
          - result.body.any(m => m.Name == outputs.server.node_name and m.Tags?.id == outputs.server.node_id)
          - outputs.see.id == outputs.server.node_id or not result.body.any(m => m.Status == 1 and m.Tags?.id == outputs.see.id)
      message: gossip shows the earlier node alive, or hides the members. Two agents may have one name; rename one

  - stage: Confirm
    id: agree
    confirm:
      message: |
        {{#each targets.agents}}
        The earlier node {{outputs.server.node_name}} leaves the catalog, with its services: {{join(outputs.see.services)}}.
        {{/each}}
        Sessions on these nodes end, and release their locks.

  - stage: Free the names
    id: deregister
    title: Take the earlier node out of the catalog
    hosts: agents
    rolling: 1
    http:
      api: consul
      method: PUT
      path: /v1/catalog/deregister
      json: { Node: "{{outputs.server.node_name}}" }
      idempotent: true
    done_when:
      http: { api: consul, path: "/v1/catalog/node/{{outputs.server.node_name}}?consistent" }
      parse: json
      that: (result.body?.Node?.ID ?? "") != outputs.see.id
    undo: none
    why: That node no longer exists.

  - stage: Prove that the agents work
    id: registered
    title: Has each agent registered?
    why: An agent tries again within a minute, or a few in a large datacenter.
    hosts: agents
    wait:
      within: 10m
      until:
        http: { api: consul, path: "/v1/catalog/node/{{outputs.server.node_name}}?consistent" }
        parse: json
        that: result.body?.Node?.ID == outputs.server.node_id
        message: the catalog still lacks it; check its token, and read its log

outputs:
  freed: targets.agents.map(h => h.name)
