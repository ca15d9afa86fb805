part: nomad/look
description: |
  Reads every server once, stopped ones from their disks, and sorts them. The survey and the guards of each recovery
  decide by these targets, so they agree. `server`, `see` and `peer` are as the parts of the folder `raft` need them.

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
    RAFT_DIR: "{{outputs.server.raft_dir}}"
    RAFT_STATS: '{{#if outputs.server.running}}timeout 15 "$PROGRAM" agent-info{{/if}}'

steps:
  - id: server
    title: Read the settings of the servers
    hosts: servers
    use: { runbook: nomad/server, params: { table: false } }

  - id: reachable
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: servers, reachable: false, at_least: 0 }

  - id: see
    title: Read the Raft state of each server, and what keeps it from working
    hosts: up
    gather:
      raft: { command: { script: raft.sh }, parse: json, timeout: 2m }
      obstacle:
        command:
          script: obstacle.sh
          args: [ "{{outputs.server.log}}", '{{outputs.server.cert ?? ""}}', '{{outputs.server.ca ?? ""}}' ]
        parse: json
        timeout: 1m
      pending: { path: "{{outputs.server.raft_dir}}/peers.json", value: result.exists, optional: true }
      service: { service: "{{outputs.server.service}}", value: result.state, optional: true, timeout: 1m }
      data_kib: { command: "du -sk {{outputs.server.data_dir}}/ | cut -f1 | grep . || echo 0", parse: int, timeout: 1m }

  - id: ask
    title: Ask for the leader where Nomad refuses the token
    why: A server that was restarted without a leader may know no token.
    hosts: up
    when: [ outputs.server.running, outputs.see.raft?.from != "api" ]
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
      # Raft compares logs by the term of the last entry, then by its index. Null: it does not say.
      rank: "{{null if empty(outputs.see.raft) else outputs.see.raft.term * 1000000000000 + outputs.see.raft.index}}"
      index: "{{outputs.see.raft?.index ?? 0}}"
      servers: "{{outputs.see.raft?.servers ?? []}}"
      ids: "{{(outputs.see.raft?.servers ?? []).map(s => s.id)}}"
      addresses: "{{(outputs.see.raft?.servers ?? []).map(s => s.address)}}"
      voters: "{{(outputs.see.raft?.servers ?? []).filter(s => s.voter).map(s => s.address)}}"
      cause: "{{outputs.see.obstacle.cause}}"

  - id: reach
    title: Whom does each server reach?
    hosts: up
    gather:
      ports:
        command:
          script: reach.sh
          args:                # those that have the same leader need no proof
            - "2"
            - >-
              {{union(targets.servers.map(h => h.outputs.server.rpc_address), outputs.peer.addresses)
              .minus(targets.up.filter(h => not empty(outputs.peer.leader)
              and h.outputs.peer.leader == outputs.peer.leader).map(h => h.outputs.server.rpc_address)).join(" ")}}
        parse: json
        timeout: 1m

  - id: copies
    title: Who has a copy of the data, and who leads?
    pick:
      damaged: { from: up, where: [ outputs.peer.cause == "damaged", not outputs.peer.answers ], at_least: 0 }
      blank:                   # its disk is new, or it was fenced
        from: "up:!damaged"
        where: outputs.server.has_data == false or outputs.peer.rank == 0
        at_least: 0
      copies: { from: "up:!damaged:!blank", at_least: 0 }
      unread: { from: copies, where: empty(outputs.peer.servers), at_least: 0 }
      leaders: { from: up, where: outputs.peer.leader == outputs.server.rpc_address, at_least: 0 }
      following:               # a leader that we can ask must say so itself
        from: up
        where: >-
          outputs.peer.leader in targets.leaders.map(h => h.outputs.server.rpc_address)
          or outputs.peer.leader in outputs.reach.ports.not_down
          .minus(targets.up.map(h => h.outputs.server.rpc_address))
        at_least: 0
      best:                    # its Raft configuration counts: the leader's, else that of the newest copy
        from: up
        highest:
          - 3 if host.name in targets.leaders else 2 if host.name in targets.following else 1 if host.name in
            targets.copies else 0
          - outputs.peer.rank ?? -1
          - 1 if empty(outputs.peer.cause) else 0
          - 1 if outputs.peer.id in outputs.peer.ids else 0
        at_least: 0

  - id: raft
    title: Keep the Raft configuration
    set:
      servers: "{{first(targets.best.map(h => h.outputs.peer.servers)) ?? []}}"
      voters: "{{first(targets.best.map(h => h.outputs.peer.voters)) ?? []}}"
      leaders: "{{unique(targets.following.map(h => h.outputs.peer.leader))}}"
      open: "{{targets.up.map(h => h.outputs.reach.ports.not_down.join(' ')).join(' ').split(' ')}}"

  - id: in-raft
    title: Find each server in it
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: in
        set:                   # Raft knows a server by its ID, whatever its address is now
          entry: >-
            {{outputs.raft.servers.find(s => s.id == (outputs.server.node_id ?? ""))
            ?? (null if host.name in targets.copies
            else outputs.raft.servers.find(s => s.address == outputs.server.rpc_address))}}

  - id: places
    title: Who votes, who has moved, and what needs a person?
    pick:
      members: { from: servers, where: not empty(outputs.in.entry), at_least: 0 }
      moved:
        from: "members:&copies"
        where: outputs.in.entry.address != outputs.server.rpc_address
        at_least: 0
      holders:                 # also one with a new ID: Raft still sends to its address, and counts its vote
        from: "copies:!moved"
        where: outputs.server.rpc_address in outputs.raft.voters
        at_least: 0
      halted:
        from: up
        where: [ not outputs.peer.answers, not outputs.server.running or not empty(outputs.peer.cause) ]
        at_least: 0
      hung: { from: "up:!halted", where: not outputs.peer.answers, at_least: 0 }
      full: { from: up, where: outputs.see.obstacle.disk_full, at_least: 0 }
      alive: { from: silent, where: outputs.server.rpc_address in outputs.raft.open, at_least: 0 }   # all but SSH
      hub:                     # the leader, else the copy that reaches most voters
        from: up
        highest:
          - 2 if host.name in targets.following else 1 if host.name in targets.copies else 0
          - 1 if host.name in targets.leaders else 0
          - len(targets.holders.filter(h => h.outputs.server.rpc_address not in outputs.reach.ports.silent))
          - outputs.peer.rank ?? -1
        at_least: 0
      cut:
        from: "up:!following:!hub"
        where: >-
          outputs.server.rpc_address in targets.hub.one.outputs.reach.ports.silent
          or targets.hub.one.outputs.server.rpc_address in outputs.reach.ports.silent
        at_least: 0
      ahead:                   # of another history: later than the leader, or of a cluster without any of its followers
        from: "up:!following:!blank"
        where:
          - not empty(targets.leaders) and not empty(outputs.raft.servers) and not empty(outputs.peer.ids)
          - >-
            (outputs.peer.rank ?? 0) > (targets.best.one.outputs.peer.rank ?? 0)
            or (targets.following.all(h => h.outputs.peer.id not in outputs.peer.ids)
            and (outputs.peer.index > targets.best.one.outputs.peer.index
            or outputs.peer.ids.subset(targets.up.map(h => h.outputs.peer.id))))
        at_least: 0
      split:                   # without a leader: it was recovered without the server with the latest term, and went on
        from: "copies:!unread:!best"
        where:
          - empty(targets.following) and targets.best.one.outputs.peer.id not in outputs.peer.ids
          - outputs.peer.index > targets.best.one.outputs.peer.index or outputs.peer.ids == [ outputs.peer.id ]
        at_least: 0

  - id: rest
    set:
      majority: "{{majority(targets.servers if empty(outputs.raft.voters) else outputs.raft.voters)}}"
      unlisted: >-
        {{outputs.raft.servers.map(s => s.address).minus(union(targets.members.map(h => h.outputs.in.entry.address),
        targets.up.map(h => h.outputs.server.rpc_address)))}}
