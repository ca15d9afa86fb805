runbook: nomad/snapshot-restore
title: Restore a Nomad region from a snapshot
description: |
  The last way, when no server's own data can be used. All servers start empty, elect a leader, and get what a file of
  `nomad operator snapshot save` has. All later writes are lost. The old data is moved aside, and no setting changes.
owner: platform-team
risk: destructive
applies_to: { group: nomad_servers }

params:
  snapshot: { type: path, description: The snapshot file, example: /var/backups/nomad.snap }
  snapshot_host: { type: host, optional: true, description: "The host that has the file, if it is not on this machine" }
  discard_data:
    type: bool
    default: false
    description: Whether to restore although a server has data, which may be newer. It is moved aside
  without_keys:
    type: bool
    default: false
    description: Whether to restore although the root keys are gone, so that no old variable can be read

rehearse:                      # no snapshot; with `-p snapshot=FILE` a check looks at yours
  params: { snapshot: /dev/null, discard_data: true }

# Never recommended: only a person knows which snapshot to take.
diagnose: { survey: nomad/survey, rank: restore, when: "false", does: Nothing }

steps:
  - include: nomad/ready

  - id: who
    pick:
      awaited: { from: "up:!outsiders" }
      anchor: { from: awaited, highest: 0 if outputs.server.is_observer else 1 }

  - include: nomad/may-restore       # is this the last way, and will the snapshot and the servers do?

  - id: agree
    title: Confirm the loss of data
    confirm:
      message: |
        {{join(targets.awaited)}} start empty, and get what {{params.snapshot}} has.
        It is {{outputs.file.hours}} hours old, of index {{outputs.file.index}}. All later writes are lost.
        {{#if not targets.awaited.any(h => h.outputs.server.rpc_address in outputs.file.servers)}}
        It was taken on other servers: {{join(outputs.file.servers)}}. Make sure that it is of this region.
        {{/if}}
        {{#if not empty(targets.following)}}
        Nomad has a leader now, of another cluster than the snapshot's. That cluster is stopped.
        {{/if}}
        {{#each union(targets.copies, targets.damaged)}}
        {{name}} has data that may be newer. It is moved aside.
        {{/each}}
        {{#each targets.awaited.filter(h => not empty(h.outputs.left.copies))}}
        {{name}} has copies from earlier recoveries, which may be newer: {{join(outputs.left.copies)}}.
        {{/each}}
        {{#if outputs.keys.lost}}
        The root keys are gone: no old variable can be read, and workloads need new identities.
        {{else if not empty(outputs.file.wrappers)}}
        Its root keys need {{join(outputs.file.wrappers)}}, with the `keyring` block of that time.
        {{/if}}
        Jobs and tokens are those of the snapshot: revoked tokens work again, and clients stop tasks that it lacks.
      type: "{{targets.anchor.one.outputs.server.cluster}}"

  - id: recover
    title: Start without data, and restore the snapshot
    on_failure: undo
    steps:
      - id: folder
        hosts: anchor
        when: outputs.see.volume.exists == false
        directory: { path: "{{outputs.server.data_dir}}", owner: "{{outputs.server.user}}" }
      - id: from-here
        hosts: anchor
        when: empty(targets.snapshot_host)
        copy:
          from_host: controller
          from_sudo: false
          from: "{{params.snapshot}}"
          to: &sent "{{outputs.server.data_dir}}/restore-{{run.id}}.snap"
          mode: "0600"
      - id: from-there
        hosts: anchor
        when: not empty(targets.snapshot_host)
        copy: { from_host: snapshot_host, from: "{{params.snapshot}}", to: *sent, mode: "0600" }
      - id: readable
        title: Can this Nomad read it?
        hosts: anchor
        require:
          command: '"$PROGRAM" operator snapshot inspect {{outputs.server.data_dir}}/restore-{{run.id}}.snap'
          timeout: 30m
          message: this Nomad cannot read the snapshot; use the version that took it

      - id: stop
        hosts: awaited
        still: nobody-leads
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 10s }
        verify: { command: { script: agents.sh }, parse: json, that: empty(result.value), message: Nomad still runs }
      - id: put-aside          # the keystore, the gossip keys and the node ID stay
        hosts: awaited
        move: { from: "{{outputs.server.raft_dir}}", to: "{{outputs.server.raft_dir}}.replaced-{{run.id}}" }
        done_when: { path: "{{outputs.server.raft_dir}}", that: not result.exists }
      - include: nomad/torn-files
      - id: start
        hosts: awaited
        service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
        undo:
          - auto
          - run: |
              [ -e "$RAFT_DIR" ] || exit 0
              mv "$RAFT_DIR" "$RAFT_DIR".undone-{{run.id}}
              sync {{outputs.server.data_dir}}

      - id: listens
        hosts: awaited
        wait:
          within: 2m
          every: 1s
          until: { http: { api: nomad, path: "/v1/status/leader?stale" }, message: Nomad does not answer; read its log }
      - id: meet
        title: Wait for a new cluster of exactly these servers
        hosts: awaited
        undo: none
        http:
          api: nomad
          path: /v1/agent/join?address={{targets.anchor.one.outputs.server.serf_address}}
          method: PUT
          idempotent: true
          ok_status: [ 200, 403 ]
        repeat:
          delay: 3s
          at_most: 40
          until:
            http: { api: nomad, path: /v1/status/peers }
            parse: json
            that: result.body.same_set(targets.awaited.map(h => h.outputs.server.rpc_address))
            message: >-
              they elect no leader, or have joined other servers, whose data the snapshot would replace. Read their logs

      - id: restore
        title: Restore the snapshot
        why: With ACLs, the new cluster knows no token. A temporary one is bootstrapped, and the snapshot replaces it.
        hosts: anchor
        timeout: 1h
        undo: none
        run: |
          if {{outputs.server.acls}}; then NOMAD_TOKEN=$("$PROGRAM" acl bootstrap -t '\{{.SecretID}}'); fi
          export NOMAD_TOKEN
          "$PROGRAM" operator snapshot restore {{outputs.server.data_dir}}/restore-{{run.id}}.snap

  - id: joined
    title: Note that they have joined
    why: The duty of an earlier recovery then leaves them alone.
    hosts: awaited
    file:
      path: &joined "{{outputs.server.data_dir}}/refloat-joined"
      content: "{{run.id}}\n"
      owner: "{{outputs.server.user}}"
    no_return: { path: *joined, message: the restored cluster takes writes }

  - id: unsend
    title: Delete the copy of the snapshot
    why: It has tokens and keys.
    hosts: anchor
    undo: none
    run: { argv: [ rm, -f, *sent ], idempotent: true }

  - id: durable
    why: Nomad does not sync its new node ID.
    hosts: awaited
    undo: none
    run: { argv: [ sync, -f, "{{outputs.server.data_dir}}" ], idempotent: true }

  - id: new-key
    title: Make a new root key
    hosts: anchor
    when: outputs.keys.lost
    undo: none
    http: { api: nomad, path: /v1/operator/keyring/rotate, method: PUT }

  - include: nomad/works             # they vote at their addresses, and a write is read back

  - id: restored
    title: Does each server have the snapshot?
    hosts: awaited
    sensitive: true            # the answer has all settings
    wait:
      within: 5m
      until:                   # Raft gives it a later index than it had
        http: { api: nomad, path: /v1/agent/self }
        parse: json
        that: int(result.body.stats.raft.last_snapshot_index) > outputs.file.index

  - id: old
    title: Look for a variable of the snapshot
    hosts: anchor
    when: not outputs.keys.lost
    gather:
      one: { http: { api: nomad, path: "/v1/vars?namespace=*&per_page=1" }, parse: json, value: first(result.body) }

  - id: decrypts
    title: Can it be decrypted?
    hosts: anchor
    when: outputs.old.one != null
    sensitive: true
    require:
      http:
        api: nomad
        path: /v1/var/{{url_path(outputs.old.one.Path ?? "")}}?namespace={{outputs.old.one.Namespace ?? ""}}
      that: result.status == 200
      within: 1m
      message: >-
        Nomad cannot decrypt a variable of the snapshot. Repair the service that its `keyring` block names, or put the
        files of server/keystore back, and restart Nomad

outputs:
  leader: outputs.cluster.leader
  voters: outputs.cluster.voters
  index: outputs.file.index
