part: nomad/bring-in
description: Enables and starts Nomad on the `awaited` servers, one at a time. Needs nomad/leads.

steps:
  - id: one-by-one
    title: Start one server at a time
    why: Started together, empty servers or those of an earlier cluster could elect a leader of their own.
    hosts: awaited
    rolling: 1
    steps:
      - id: start
        service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
      - id: listens
        wait:
          within: 2m
          every: 1s
          until:
            http: &leader { api: nomad, path: "/v1/status/leader?stale" }
            message: Nomad does not answer; read its log
      - id: follows
        title: Join the others, and wait for the leader
        why: The leader looks for servers once a minute, and gossip takes two minutes to accept a new address.
        undo: none
        http:
          api: nomad
          path: /v1/agent/join?address={{targets.anchor.one.outputs.server.serf_address}}
          method: PUT
          idempotent: true
        repeat:
          delay: 4s
          at_most: 60
          until:
            http: *leader
            parse: json
            that: not empty(result.body)
            message: it gets no leader. Read its log, and compare its gossip key and certificates with the others'
