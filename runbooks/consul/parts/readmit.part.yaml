part: consul/readmit
description: Stops the hosts of the target `passed_over`, and has the leader forget them, so that they can join anew.
needs: { steps: [ server ], params: [ token ], targets: [ guide, passed_over ] }

steps:
  - id: readmit
    title: Let the leader forget the servers that it does not reach
    why: After another server has had their ID, the leader sends their entries there. They have no vote to lose.
    when: not empty(targets.passed_over)
    steps:
      - id: one-id
        title: Does gossip have each of their IDs once?
        hosts: guide
        wait:
          within: 3m
          until:
            http: { api: consul, path: /v1/agent/members }
            parse: json
            that: >-
              targets.passed_over.all(h =>
              len(result.body.filter(m => m.Status == 1 and m.Tags?.id == h.outputs.server.node_id)) < 2)
            message: two servers have one ID; change it on the one that copied it, and restart that one
      - id: stop-passed
        title: Stop Consul
        hosts: passed_over
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 2s }
      - id: seen-down
        title: Has gossip seen them stop?
        why: Only then does the leader take their addresses anew.
        hosts: guide
        wait:
          within: 3m
          until:
            http: { api: consul, path: /v1/agent/members }
            parse: json
            that: not targets.passed_over.any(h => result.body.any(m => m.Status == 1 and m.Name == h.outputs.server.node_name))
            message: gossip still shows one alive
      - id: remove-passed
        title: Take them out of Raft
        hosts: guide
        for_each: targets.passed_over.map(h => h.outputs.server.node_id)
        run: consul operator raft remove-peer -id {{item}} || true    # `done_when` checks the result
        done_when:
          http: { api: consul, path: /v1/operator/raft/configuration }
          parse: json
          that: not result.body.Servers.any(s => s.ID == item and not s.Voter)
        undo: none
        why: The leader adds a server again when it starts.
