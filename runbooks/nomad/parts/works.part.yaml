part: nomad/works
description: |
  The end of each recovery: the `awaited` servers join the `anchor`, vote at their real addresses, and each has a
  variable that is written now.
needs: { steps: [ server ], targets: [ awaited, anchor ] }

steps:
  - id: answers
    title: Wait for the API
    hosts: awaited
    wait:
      within: 2m
      every: 1s
      until: { http: { api: nomad, path: "/v1/status/leader?stale" }, message: Nomad does not answer; read its log }

  - id: itself
    title: Read the node ID
    hosts: awaited
    gather:
      id: { read: "{{outputs.server.data_dir}}/node-id", value: trim(result.value) }

  - id: join
    title: Join the others, and wait for a leader
    why: A server passes requests only to a leader that it knows by gossip.
    hosts: awaited
    undo: none
    http: &join
      api: nomad
      path: /v1/agent/join?address={{targets.anchor.one.outputs.server.serf_address}}
      method: PUT
      idempotent: true
      ok_status: [ 200, 403 ]  # from Nomad 2.1 it needs a token. A server with data also finds the others by itself
    repeat:
      delay: 3s
      at_most: 30
      until:
        http: { api: nomad, path: /v1/status/leader }
        message: it gets no leader. Read its log, and compare its gossip key and certificates with those of the others

  - id: token
    title: Does the leader accept the token?
    hosts: "awaited[0]"
    require:
      http: &raft { api: nomad, path: /v1/operator/raft/configuration }
      that: result.status != 403
      within: 10s
      message: >-
        Nomad has a leader, and refloat needs a management token to prove that it works. Log in, export NOMAD_TOKEN, and
        run nomad/proof

  - id: voter
    title: Wait for a vote
    why: The leader looks for servers once a minute, and gossip takes two minutes to accept a new address.
    hosts: awaited
    undo: none
    http: *join
    repeat:
      delay: 4s
      at_most: 60
      until:                   # only the leader answers this
        http: *raft
        parse: json
        that: >-
          result.body.Servers.any(s => s.ID == outputs.itself.id and (s.Voter or outputs.server.is_observer)
          and s.Node != "(unknown)" and s.Address == (outputs.server.own_rpc_address ?? s.Address))
        message: it has no vote at its address; read its log, and that of the leader

  - id: canary
    title: Write a test variable
    why: Nomad encrypts it, so this also proves the keyring.
    hosts: "awaited[0]"
    undo: none
    retry: { attempts: 5, delay: 2s }
    http:
      api: nomad
      path: /v1/var/refloat/canary
      method: PUT
      json: { Items: { run: "{{run.id}}" } }
      idempotent: true

  - id: read-back
    title: Does each server have it in its own data?
    hosts: awaited
    wait:
      within: 1m
      until:
        http: { api: nomad, path: "/v1/var/refloat/canary?stale" }
        parse: json
        that: result.body.Items.run == run.id

  - id: tidy
    title: Delete the test variable
    hosts: "awaited[0]"
    undo: none
    why: It belongs to this run.
    retry: { attempts: 5, delay: 2s }
    http: { api: nomad, path: /v1/var/refloat/canary, method: DELETE, idempotent: true }

  - id: settled
    hosts: "awaited[0]"
    wait: { within: 1m, until: { http: *raft, parse: json, that: result.body.Servers.any(s => s.Leader) } }

  - id: cluster
    title: Count the voters
    hosts: "awaited[0]"
    gather:
      leader: { http: *raft, parse: json, value: "result.body.Servers.find(s => s.Leader)?.Node" }
      voters: { http: *raft, parse: json, value: result.body.Servers.filter(s => s.Voter).map(s => s.Node) }
