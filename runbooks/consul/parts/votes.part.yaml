part: consul/votes
description: Waits until a server has its vote, or only its place if it is meant not to vote.
needs: { steps: [ server ] }

steps:
  - id: votes
    title: Is it a voter?
    why: Consul gives a server its vote once it has been healthy for a while.
    wait:
      within: 2m
      until:
        http: { api: consul, path: /v1/operator/raft/configuration }
        parse: json
        that: >-
          outputs.server.rpc_address
          in result.body.Servers.filter(s => s.Voter or outputs.server.observer).map(s => s.Address)
        message: it is not a voter
