part: consul/causes
description: The causes of consul/survey that only Consul has.
needs: { parts: [ consul/read-links, raft/causes ], targets: [ best, estranged, unplaced, nameless, elsewhere ] }

steps:
  - id: causes
    causes:
      - code: no_forwarding
        when: not empty(targets.estranged.map(h => h.name).minus(outputs.quorum.are.cut))
        message: >-
          Requests to {{join(targets.estranged)}} do not reach the leader. If this lasts, run
          `consul join {{first(targets.best.map(h => h.outputs.server.serf_address)) ?? "LEADER"}}` there.
      - code: requests_fail
        when: (outputs.quorum.leader ?? "") in outputs.quorum.causes.requests_fail
        message: "{{outputs.raft-causes.requests_fail}}"
      - code: not_mounted
        when: not empty(outputs.quorum.causes.not_mounted)
        message: >-
          The volume for Consul's data is not mounted on {{join(outputs.quorum.causes.not_mounted)}}, and may have the
          newest data. Stop Consul there if it runs, and mount
          {{join(unique(targets.up.map(h => h.outputs.server.unmounted).filter(path => path != null)))}}.
      - code: crash
        when: not empty(outputs.quorum.causes.crash)
        message: >-
          {{outputs.raft-causes.crash}}{{#each targets.nameless}} On {{name}}, {{outputs.server.data_dir}}/node-id is empty.
          Write the ID that Raft has for it into that file:
          {{(outputs.state.raft?.servers ?? []).find(s => s.address == outputs.server.rpc_address)?.id ?? ""}}{{/each}}
      - code: address
        when: not empty(targets.unplaced)
        message: >-
          The address of {{join(targets.unplaced)}} cannot be read while Consul is stopped. Start it there, or set
          `consul_address` in the inventory.
      - code: requests_hang
        when: not empty(targets.blocked)
        message: >-
          Consul has waited for its disk for 5 seconds on {{join(targets.blocked)}}. Check that disk. If the other
          servers are a majority, stop Consul there.
      - code: requests_hang
        when: not empty(outputs.quorum.causes.requests_hang)
        message: >-
          {{#if empty(targets.stuck)}}{{outputs.raft-causes.requests_hang}}{{else}}The Raft log of
          {{join(targets.stuck)}} is behind, and has not grown for 8 seconds. Check the disk there.{{/if}}
      - code: unread
        when: not empty(outputs.quorum.causes.unread)
        message: >-
          {{outputs.raft-causes.unread}}{{#if outputs.quorum.leads}} To give it up, and copy the leader's data, run
          consul/failed-server-rejoin with discard_data=true.{{/if}}
      - code: other_cluster
        when: not empty(targets.elsewhere)
        message: >-
          {{join(targets.elsewhere)}} knows no leader, and is of another datacenter. To look at that one, add
          `-p datacenter={{targets.elsewhere[0].outputs.server.datacenter ?? ""}}`.
