part: nomad/look
description: |
  Reads every server once, stopped ones from their disks, and sorts them. The survey and the guards of each recovery
  decide by these targets, and by the `reading` of each server; the step `raft` is their `quorum`. `server`, `see` and
  `peer` are as the parts of the folder `raft` need them.

params:
  servers: { type: hosts, default: nomad_servers, description: "All servers of the region, also those that are down" }
  token: { type: secret, env: NOMAD_TOKEN, optional: true, description: "Where ACLs are on: a management token" }

defaults:
  sudo: true                   # Nomad's data, keys and processes belong to its own user
  env:                         # null values are omitted
    NOMAD_ADDR: "{{outputs.server.addr}}"
    NOMAD_TOKEN: "{{params.token}}"
    NOMAD_CACERT: "{{outputs.server.ca}}"
    NOMAD_CLIENT_CERT: "{{outputs.server.cert}}"
    NOMAD_CLIENT_KEY: "{{outputs.server.key}}"
    NOMAD_TLS_SERVER_NAME: "{{outputs.server.tls_name}}"
    PROGRAM: '{{outputs.server.program ?? "nomad"}}'
    RAFT_PROCESS: nomad agent
    RAFT_HOLDS: "{{outputs.server.raft_dir}}"   # a client on the same host does not count
    RAFT_DIR: "{{outputs.server.raft_dir}}"
    RAFT_STATS: '{{#if outputs.server.running}}timeout 15 "$PROGRAM" agent-info{{/if}}'

steps:
  - id: server
    title: Read the settings of the servers
    hosts: servers
    use: { runbook: nomad/server, params: { hosts: servers, table: false, mixed: true } }

  - id: reachable
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: servers, reachable: false, at_least: 0 }

  - id: young
    title: Does a server end after each start?
    why: It may answer, and even vote, between two crashes.
    hosts: up
    when: (outputs.server.age_seconds ?? 0) < 10
    gather:
      loops:
        last_exit:
          service: "{{outputs.server.service}}"
          log: &log '{{null if outputs.server.log.starts_with("journal:") else outputs.server.log}}'
        value: known(result.failed) == true

  - id: see
    title: Read the Raft state of each server, and what keeps it from working
    hosts: up
    gather:
      raft:                    # null: it cannot be compared. A peers.json replaces the configuration at the next start
        command: { script: raft.sh }
        parse: json
        timeout: 2m
        value: >-
          result.value if not empty(result.value) and outputs.young.loops != true
          else null if outputs.server.has_data == null or outputs.server.raft_log?.pending == true
          or outputs.server.raft_log?.index == null
          else outputs.server.raft_log
      volume:
        volume: { path: "{{outputs.server.data_dir}}", user: "{{outputs.server.user}}" }
        value: known(result)
      pending: { path: "{{outputs.server.raft_dir}}/peers.json", value: result.exists, optional: true }
      service: { service: "{{outputs.server.service}}", value: result.state, optional: true, timeout: 1m }
      data_kib: { command: "du -sk {{outputs.server.data_dir}}/ | cut -f1 | grep . || echo 0", parse: int, timeout: 1m }
      noted:                   # by raft/note-last-entry
        read: &note "{{outputs.server.data_dir}}.last-entry.json"
        parse: json
        optional: true
        value: known(result.value)
      has_note: { path: *note, value: known(result.exists) != false, optional: true }

  - id: ask
    title: Ask for the leader where Nomad refuses the token
    why: A server that was restarted without a leader may know no token.
    hosts: up
    when: [ outputs.server.running, outputs.see.raft?.from != "api", outputs.young.loops != true ]
    gather:
      leader:                  # not `http`, whose timeout would leave everything unknown
        command: timeout 15 "$PROGRAM" operator api -X GET '/v1/status/leader?stale' | grep '^"' || echo null
        parse: json
        timeout: 1m

  - id: peer
    title: Work out what each of them is to Raft
    hosts: up
    set:
      id: '{{outputs.server.node_id ?? ""}}'
      answers: '{{outputs.see.raft?.from == "api" or outputs.ask.leader != null}}'
      leader: '{{outputs.ask.leader ?? outputs.see.raft?.leader ?? ""}}'
      rank: >-
        {{null if empty(outputs.see.raft) or not empty(outputs.server.unmounted)
        else outputs.see.raft.term * 1000000000000 + outputs.see.raft.index}}
      addresses: "{{(outputs.see.raft?.servers ?? []).map(s => s.address)}}"
      voters: "{{(outputs.see.raft?.servers ?? []).filter(s => s.voter).map(s => s.address)}}"

  - id: request
    title: Does a client get an answer?
    hosts: up
    when: not empty(outputs.peer.leader)
    gather:
      ended: { command: { script: serves.sh, args: [ "{{outputs.server.pid ?? 0}}" ] }, timeout: 1m }

  - id: ended
    title: Why did Nomad end where it does not answer?
    hosts: up
    when: [ not outputs.peer.answers, outputs.see.service != "absent" ]
    gather:
      last:
        last_exit:
          service: "{{outputs.server.service}}"
          log: *log
        value: known(result)
      no_id: { path: "{{outputs.server.data_dir}}/node-id", value: &torn result.size_bytes == 0, optional: true }
      no_keys: { path: "{{outputs.server.data_dir}}/serf.keyring", value: *torn, optional: true }

  - id: since
    title: Have its settings or its data changed since?
    hosts: up
    when: outputs.ended.last?.failed == true
    gather:
      quiet_seconds:
        command: |
          last=$(find -H {{outputs.server.data_dir}} {{words(outputs.server.config_files)}} \
            {{words(outputs.server.config_folders)}} -exec stat -c %Z {} + | sort -n | tail -n 1)
          echo $(($(date +%s) - ${last:-0}))
        parse: int
        timeout: 1m

  - id: last-start
    hosts: up
    set:
      torn: >-                 # Nomad does not sync them, and does not start if they are empty
        {{[["node-id", outputs.ended.no_id], ["serf.keyring", outputs.ended.no_keys]]
        .filter(one => one[1] == true).map(one => one[0])}}
      # A failed start no longer counts once its files have changed, or what it names is gone. A full or read-only disk
      # and a peers.json that are still there are causes of their own.
      error: >-
        {{"" if outputs.ended.last?.failed != true
        or (outputs.since.quiet_seconds ?? 0) + 1 < (outputs.ended.last?.age_seconds ?? 0)
        or (outputs.ended.last?.reason ?? "").matches("no space left|read-only file system|peers[.]json")
        or (outputs.server.has_data == false and true in [outputs.ended.no_id, outputs.ended.no_keys])
        or (outputs.server.has_data == true and (outputs.ended.last?.reason ?? "").split("mkdir ")[1:]
        .any(made => concat(outputs.server.data_dir, "/").starts_with(concat(made.split(":")[0], "/"))))
        or (outputs.server.has_data == false and not outputs.server.running
        and (outputs.ended.last?.reason ?? "").matches("(?i)panic|fatal error|start raft")
        and not (outputs.ended.last?.reason ?? "").contains("permission denied"))
        else outputs.ended.last?.reason ?? "its last start failed"}}

  - id: faults
    title: What is wrong with its files and its last start?
    hosts: up
    set:
      request: '{{first((outputs.request.ended ?? "").split(" ")) ?? ""}}'
      damage: >-               # raft.db has no checksums, so only Nomad finds a changed byte
        {{null if outputs.peer.answers else outputs.server.raft_log?.damage ?? (outputs.last-start.error
        if outputs.server.raft_log?.state == "read"
        and outputs.last-start.error.matches("failed to decode request|failed to get log|panic: .*page") else null)}}
      files: >-
        {{concat(outputs.see.volume.broken_link, " is a link to nothing") if not empty(outputs.see.volume.broken_link)
        else concat(outputs.server.data_dir, " is on a read-only file system") if outputs.see.volume.writable == false
        else concat(outputs.server.user, " cannot read ", outputs.see.volume.denied)
        if not empty(outputs.see.volume.denied) else ""}}
      crash: "{{outputs.last-start.error}}"

  - id: obstacle
    title: What keeps it from working?
    hosts: up
    set:
      first: >-                # a cause, if it needs a person, and the line that says why
        {{[["not_mounted", concat(outputs.server.unmounted ?? "", " is not mounted"), outputs.server.unmounted != null],
        ["settings", outputs.server.settings_error, not outputs.server.is_server],
        ["not_installed", "no service runs a Nomad server", outputs.server.in_charge == null
        and (not outputs.server.is_server or outputs.see.service == "absent")],
        ["bootstraps", "it has bootstrap_expect = 1", outputs.server.bootstraps and len(targets.servers) > 1
        and (outputs.faults.damage != null or (outputs.see.raft?.index ?? 0) == 0)],
        ["", outputs.faults.damage, true],
        ["", concat("no space is left for ", outputs.server.data_dir), outputs.see.volume.full == true],
        ["file_access", outputs.faults.files, not outputs.peer.answers or outputs.see.volume.writable == false],
        ["certificate_expired", outputs.server.expired, true],
        ["interrupted", outputs.ended.last?.reason ?? "raft/peers.json waits to be read", outputs.see.pending],
        ["crash", outputs.faults.crash, true],
        ["", outputs.server.settings_error, true], ["", outputs.server.raft_log?.error, empty(outputs.see.raft)],
        ["", (outputs.request.ended ?? "").split(" ")[1:].join(" "), true],
        ["", concat("its last exit is unknown: ", outputs.ended.last?.error ?? ""), outputs.ended.last?.error != null]]
        .find(one => one[2] and not empty(one[1])) ?? ["", ""]}}

  - id: reach
    title: Whom does each server reach?
    hosts: up
    gather:
      ports:
        command:
          script: reach.sh
          args:                # those that serve with the same leader need no proof
            - "2"
            - >-
              {{union(targets.servers.map(h => h.outputs.server.rpc_address), outputs.peer.addresses)
              .minus(targets.up.filter(h => not empty(outputs.peer.leader)
              and h.outputs.peer.leader == outputs.peer.leader).map(h => h.outputs.server.rpc_address)).join(" ")}}
            - >-
              {{targets.up.filter(h => h.outputs.faults.request != "ok" or outputs.faults.request != "ok")
              .map(h => h.outputs.server.serf_address).join(" ")}}
            - '{{targets.up.map(h => h.outputs.server.api_place ?? "").join(" ")}}'
        parse: json
        timeout: 1m

  - id: barred
    pick:
      served: { from: up, where: [ outputs.faults.request == "ok", empty(outputs.server.other_region) ], at_least: 0 }
      walled:                  # no other server reaches its API
        from: served
        where: >-
          unique(targets.served.filter(h => h.name != host.name).map(h => outputs.server.api_place
          in union(h.outputs.reach.ports.silent, h.outputs.reach.ports?.refused ?? []))) == [true]
        at_least: 0
      stuck: { from: up, where: [ outputs.faults.request == "disk", empty(outputs.server.other_region) ], at_least: 0 }

  - id: each
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: links
        when: host.name in targets.up
        set:                   # without gossip, the leader removes a server from Raft
          missed: >-
            {{union(outputs.reach.ports.silent, targets.up.filter(h => h.outputs.server.serf_address in union(
            outputs.reach.ports.silent, (outputs.reach.ports?.refused ?? []) if h.outputs.peer.answers else []))
            .map(h => h.outputs.server.rpc_address))}}
      - id: history
        when: host.name in targets.up
        set:                   # only its files tell where each term began
          terms: "{{outputs.server.raft_log?.terms ?? []}}"
          state: '{{"damaged" if outputs.faults.damage != null else outputs.see.raft?.state}}'
      - id: reading
        set:
          name: "{{host.name}}"
          state: >-            # one that ends after each start counts as stopped
            {{"silent" if host.name in targets.silent else "running" if outputs.peer.answers
            else "hung" if outputs.server.running and outputs.ended.last?.failed != true else "stopped"}}
          role: >-
            {{"outsider" if outputs.server.other_region != null
            or outputs.server.is_client and outputs.server.raft_log?.state == "empty"
            and targets.up.all(h => outputs.server.rpc_address not in h.outputs.peer.addresses)
            else "observer" if outputs.server.is_observer else "server"}}
          id: "{{outputs.server.node_id}}"
          address: "{{outputs.server.rpc_address}}"
          leader: "{{outputs.peer.leader if host.name in targets.up else null}}"
          log: >-
            {{null if host.name in targets.silent or outputs.server.unmounted != null
            else merge(outputs.server.raft_log, outputs.history) if outputs.faults.damage != null
            else null if outputs.see.raft == null else merge(outputs.see.raft, outputs.history)}}
          obstacle: "{{outputs.obstacle.first[0] if host.name in targets.up else null}}"
          why: >-
            {{concat("of region ", outputs.server.other_region) if outputs.server.other_region != null
            else outputs.obstacle.first[1] if host.name in targets.up and not outputs.server.is_client else null}}
          full: "{{host.name in targets.up and outputs.see.volume.full == true}}"
          noted: '{{outputs.see.noted ?? ("unread" if outputs.see.has_note == true else null)}}'
          ports:
            not_down: "{{outputs.reach.ports.not_down if host.name in targets.up else null}}"
            refused: "{{outputs.reach.ports?.refused if host.name in targets.up else null}}"
            silent: "{{outputs.links.missed}}"
          serves: >-           # no write ends while the disk of the leader hangs, or those of too many voters do
            {{null if host.name in targets.silent or host.name in targets.walled
            else "hung" if outputs.faults.request in ["hung", "disk"]
            or targets.stuck.any(h => h.outputs.server.rpc_address == outputs.peer.leader)
            or not empty(targets.stuck) and len(targets.served) < majority(outputs.peer.voters)
            else "ok" if outputs.faults.request == "ok"
            else "refused" if outputs.faults.request != "" or outputs.server.expired != null else null}}

  - id: raft
    title: Work out the state of the cluster
    quorum:
      product: Nomad
      servers: "{{targets.servers.map(h => h.outputs.reading)}}"
      can_ask: "{{targets.up.all(h => not h.outputs.server.acls)}}"   # without a leader, a server may know no token

  - id: places
    title: Sort the servers
    pick:
      outsiders: { from: up, where: host.name in outputs.raft.are.outsiders, at_least: 0 }
      damaged: { from: up, where: host.name in outputs.raft.are.damaged, at_least: 0 }
      blank: { from: up, where: host.name in outputs.raft.are.empty, at_least: 0 }
      copies: { from: "up:!outsiders:!damaged:!blank", at_least: 0 }
      unread: { from: up, where: host.name in outputs.raft.are.unknown, at_least: 0 }
      leaders: { from: up, where: host.name in outputs.raft.are.leaders, at_least: 0 }
      following: { from: up, where: host.name in outputs.raft.are.led, at_least: 0 }
      best: { from: up, where: host.name == outputs.raft.newest, at_least: 0 }   # its Raft configuration counts
      members: { from: servers, where: host.name in outputs.raft.are.members, at_least: 0 }
      moved: { from: up, where: host.name in outputs.raft.are.moved, at_least: 0 }
      holders: { from: "copies:!moved", where: host.name in outputs.raft.are.voters, at_least: 0 }
      halted: { from: "up:!outsiders", where: outputs.reading.state == "stopped", at_least: 0 }
      hung: { from: up, where: outputs.reading.state == "hung", at_least: 0 }
      full: { from: "up:!outsiders", where: outputs.reading.full, at_least: 0 }
      alive: { from: silent, where: host.name in outputs.raft.are.alive, at_least: 0 }   # all but SSH
      cut: { from: up, where: host.name in outputs.raft.are.cut, at_least: 0 }
      ahead: { from: up, where: host.name in outputs.raft.are.ahead, at_least: 0 }
      split: { from: up, where: host.name in outputs.raft.causes.two_histories, at_least: 0 }
      hub: { from: "up:!outsiders:!cut", highest: 1 if host.name in targets.best else 0, at_least: 0 }

  - id: in-raft
    hosts: servers
    run_on: controller
    steps:
      - id: in
        set:                   # Raft knows a server by its ID, whatever its address is now
          entry: >-
            {{null if host.name not in targets.members
            else outputs.raft.members.find(s => s.id == outputs.server.node_id)
            ?? outputs.raft.members.find(s => s.address == outputs.server.rpc_address)}}

  - id: rest
    set:
      majority: "{{outputs.raft.majority}}"
      unlisted: "{{union(outputs.raft.gone.map(s => s.address), outputs.raft.causes.unlisted)}}"
