part: consul/no-quorum
description: The symptom of a lost quorum. Needs consul/compare-copies.

steps:
  - id: lost-quorum
    title: Does this runbook fit the outage?
    symptom:                   # if it does not hold, a check says "nothing to recover", and a run is refused
      - every:                 # a live probe, so `still` can ask again
          hosts: [ survivors, fenceable ]
          http: { api: consul, path: /v1/status/leader }
          parse: json
          optional: true       # a Consul that is down, or that this run has stopped, knows no leader
          that:
            - empty(result.body)
            - empty(outputs.see.raft?.leader)
        message: there is still a leader
      - every:
          hosts: newest
          when:                # after a recovery that stopped halfway, one has read peers.json and another still has it
            - not empty(outputs.peer.voters)
            - not targets.survivors.any(s => s.outputs.see.pending == true)
          that: >-
            2 * len(outputs.peer.voters.minus(targets.survivors.map(s => s.outputs.listed.address)))
            >= len(outputs.peer.voters)
        message: >-
          the survivors are a majority of the voters, so they need no peers.json: start those that are stopped with
          consul/rejoin-after-leave, or find out why they do not reach each other
