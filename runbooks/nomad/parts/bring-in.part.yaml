part: nomad/bring-in
description: Enables and starts Nomad on the `awaited` servers, one at a time. Needs nomad/leads.
needs: { parts: [ nomad/look ], targets: [ awaited, anchor ] }

steps:
  - include: nomad/torn-files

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
      - id: durable
        why: Nomad does not sync its new node ID.
        undo: none
        run: { argv: [ sync, -f, "{{outputs.server.data_dir}}" ], idempotent: true }
      - id: invite
        title: Let the others join it
        why: From Nomad 2.1 a join needs a token, and an empty server knows none.
        when: targets.anchor.one.outputs.server.acls
        run_on: anchor
        undo: none
        timeout: 1m
        env:
          NOMAD_ADDR: "{{targets.anchor.one.outputs.server.addr}}"
          NOMAD_CACERT: "{{targets.anchor.one.outputs.server.ca}}"
          NOMAD_CLIENT_CERT: "{{targets.anchor.one.outputs.server.cert}}"
          NOMAD_CLIENT_KEY: "{{targets.anchor.one.outputs.server.key}}"
          NOMAD_TLS_SERVER_NAME: "{{targets.anchor.one.outputs.server.tls_name}}"
        http:                  # the next step tells whether it has worked
          api: nomad
          path: /v1/agent/join?address={{outputs.server.serf_address}}
          method: PUT
          idempotent: true
          ok_status: [ 200, 500 ]
      - id: follows
        title: Join the others, and wait for the leader
        why: The leader looks for servers once a minute, and gossip takes two minutes to accept a new address.
        undo: none
        http:
          api: nomad
          path: /v1/agent/join?address={{targets.anchor.one.outputs.server.serf_address}}
          method: PUT
          idempotent: true
          ok_status: [ 200, 403 ]
        repeat:
          delay: 4s
          at_most: 60
          until:
            http: *leader
            parse: json
            that: not empty(result.body)
            message: it gets no leader. Read its log, and compare its gossip key and certificates with the others'
      - id: joined
        title: Note that it has joined
        why: The duty of an earlier recovery then leaves it alone.
        when: host.name not in targets.following
        file:
          path: "{{outputs.server.data_dir}}/refloat-joined"
          content: "{{run.id}}\n"
          owner: "{{outputs.server.user}}"
