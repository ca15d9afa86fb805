part: consul/free-names
description: Takes an earlier node with the name of an agent out of the catalog, and waits until the agent has registered.
needs: { steps: [ server ] }

steps:
  - id: itself
    gather: { id: { http: { api: consul, path: /v1/agent/self }, parse: json, value: result.body.Config.NodeID } }

  - id: deregister
    title: Take the earlier node out of the catalog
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
      that: (result.body?.Node?.ID ?? "") in ["", outputs.itself.id]
    undo: none
    why: That node no longer exists, and its entry keeps the agent from registering services.

  - id: registered
    title: Has each agent registered?
    why: An agent tries again within a minute, or a few in a large datacenter.
    wait:
      within: 10m
      until:
        http: { api: consul, path: "/v1/catalog/node/{{outputs.server.node_name}}?consistent" }
        parse: json
        that: result.body?.Node?.ID == outputs.itself.id
        message: the agent has not registered yet. If that lasts, check its token, and read its log
