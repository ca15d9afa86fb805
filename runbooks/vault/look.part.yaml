part: vault/look
description: |
  Sorts the servers by their data, their place in the Raft configuration, and what keeps them from working. The survey
  and the recoveries share it, so they cannot disagree. Needs the step `server`.

steps:
  - id: reach
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: servers, reachable: false, at_least: 0 }

  - id: see
    title: Read what keeps Vault from working, and whom each server reaches
    hosts: up
    gather:
      obstacle:
        command:
          script: obstacle.sh
          args:
            - "{{outputs.server.data_dir}}"
            - "{{outputs.server.log}}"
            - "{{not empty(outputs.server.status)}}"
            - "{{outputs.server.seal}}"
            - '{{outputs.server.certificate ?? ""}}'
        parse: json
        timeout: 1m
      ports:                   # a sealed server refuses its Raft port, which is not silence
        command:
          script: reach.sh
          args:
            - "3"
            - '{{targets.servers.map(h => h.outputs.server.rpc_address).join(" ")}}'
            - '{{targets.silent.map(h => concat(h.address, ":", h.outputs.server.api_port)).join(" ")}}'
        parse: json
        timeout: 1m

  - id: own
    title: Keep what each server has
    hosts: up
    set:
      id: '{{outputs.server.node_id ?? ""}}'
      servers: "{{outputs.server.raft?.servers ?? []}}"
      ids: "{{(outputs.server.raft?.servers ?? []).map(s => s.id)}}"
      since: "{{outputs.server.raft?.since ?? 0}}"
      # Raft compares logs by the term of the last entry, then by its index. -1: unknown.
      rank: >-
        {{-1 if empty(outputs.server.raft) else outputs.server.raft.term * 1000000000000 + outputs.server.raft.index}}
      cause: "{{outputs.see.obstacle.cause}}"

  - id: copies
    title: Who has a usable copy of the data, and who is active?
    pick:
      damaged: { from: up, where: outputs.own.cause == "damaged", at_least: 0 }
      blank:                   # its disk is new, or it was fenced
        from: "up:!damaged"
        where: >-
          outputs.server.has_data == false or (outputs.server.raft?.index ?? 2) <= 1
          or outputs.server.status?.initialized == false
        at_least: 0
      copies: { from: "up:!damaged:!blank", at_least: 0 }
      unread: { from: copies, where: empty(outputs.own.servers) or empty(outputs.own.id), at_least: 0 }
      stale:                   # a server that it counts has gone on without it: later, or by peers.json
        from: "copies:!unread"
        where: >-
          targets.copies.any(h => h.outputs.own.id in outputs.own.ids and h.outputs.own.id in h.outputs.own.ids
          and outputs.own.id not in h.outputs.own.ids
          and (h.outputs.own.since > outputs.own.since or h.outputs.own.since == 1))
        at_least: 0
      unsealed: { from: up, where: outputs.server.unsealed, at_least: 0 }
      actives: { from: up, where: outputs.server.active, at_least: 0 }
      rivals: { from: "actives:&stale", at_least: 0 }
      best:                    # its Raft configuration counts: that of the active server, else that of the newest copy
        from: "copies:!stale"
        highest:
          - 1 if outputs.server.active else 0
          - outputs.own.rank
          - 1 if empty(outputs.own.cause) else 0
        at_least: 0

  - id: raft
    title: Keep the Raft configuration
    set:
      servers: "{{first(targets.best.map(h => h.outputs.own.servers)) ?? []}}"
      voters: "{{(first(targets.best.map(h => h.outputs.own.servers)) ?? []).filter(s => s.voter)}}"
      rank: "{{first(targets.best.map(h => h.outputs.own.rank)) ?? -1}}"
      leads: "{{len(targets.actives) == 1 and empty(targets.rivals)}}"

  - id: in-raft
    title: Find each server in it
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    sudo: false
    steps:
      - id: listed
        set:                   # Raft knows a server by its ID, whatever its address is now
          entry: >-
            {{outputs.raft.servers.find(s => s.id == (outputs.server.node_id ?? ""))
            ?? (null if host.name in targets.copies and host.name not in targets.unread
            else outputs.raft.servers.find(s => s.address == outputs.server.rpc_address))}}

  - id: places
    title: Who votes, who has moved, and what needs a person?
    pick:
      members: { from: servers, where: not empty(outputs.listed.entry), at_least: 0 }
      voters: { from: members, where: outputs.listed.entry.voter, at_least: 0 }
      moved: { from: "members:&copies", where: outputs.listed.entry.address != outputs.server.rpc_address, at_least: 0 }
      pending: { from: copies, where: outputs.server.pending, at_least: 0 }
      in_place:
        from: "members:&copies:!unread:!stale:!moved:!pending"
        where: outputs.server.status?.removed_from_cluster != true
        at_least: 0
      placed_voters: { from: "in_place:&voters", at_least: 0 }
      full: { from: up, where: outputs.see.obstacle.disk_full, at_least: 0 }
      crashed: { from: up, where: outputs.own.cause == "crash", at_least: 0 }
      hung: { from: up, where: [ empty(outputs.server.status), outputs.server.age > 120 ], at_least: 0 }
      sealless: { from: up, where: not empty(outputs.server.seal_trouble), at_least: 0 }
      absent: { from: up, where: [ not outputs.server.running, empty(outputs.server.manager) ], at_least: 0 }
      able:
        from: "up:!full:!crashed:!hung:!absent"
        where: outputs.server.unsealed or empty(outputs.server.seal_trouble)
        at_least: 0
      alive:                   # only we cannot reach it
        from: silent
        where: >-
          targets.up.any(h => outputs.server.rpc_address in h.outputs.see.ports.open
          or concat(host.address, ":", outputs.server.api_port) in h.outputs.see.ports.open)
        at_least: 0
      hub:                     # the active server, else the voter that reaches most of the others
        from: up
        highest:
          - 2 if outputs.server.active else 1 if host.name in targets.placed_voters else 0
          - len(targets.placed_voters.filter(h => h.outputs.server.rpc_address not in outputs.see.ports.silent))
          - outputs.own.rank
        at_least: 0
      cut:
        from: "up:!hub"
        where: >-
          outputs.server.rpc_address in targets.hub.one.outputs.see.ports.silent
          or targets.hub.one.outputs.server.rpc_address in outputs.see.ports.silent
        at_least: 0
      holders: { from: "placed_voters:!cut", at_least: 0 }
      electors: { from: "holders:&able", at_least: 0 }
      working: { from: "holders:&unsealed:!full", at_least: 0 }
      writer: { from: "actives:!full", at_least: 0 }   # also at a new address
      sleepers: { from: "in_place:&able:!cut:!unsealed", at_least: 0 }
      ahead:                   # of another history: its log is later than the cluster's, or it counts no member
        from: "copies:!unread:!members"
        where: >-
          outputs.own.rank > outputs.raft.rank or outputs.raft.servers.all(s => s.id not in outputs.own.ids)
        at_least: 0

  - id: quorum
    set:
      majority: "{{majority(targets.servers if empty(outputs.raft.voters) else outputs.raft.voters)}}"
      # whether enough voters can store a write now, and once those are unsealed that can be
      commits: >-
        {{outputs.raft.leads and not empty(outputs.raft.voters)
        and len(union(targets.working, targets.writer, targets.alive)) >= majority(outputs.raft.voters)}}
      possible: >-
        {{empty(targets.rivals) and not empty(outputs.raft.voters)
        and len(union(targets.electors, targets.writer, targets.alive)) >= majority(outputs.raft.voters)}}
      # the only voter is not where Raft has it
      misplaced: "{{len(outputs.raft.voters) == 1 and targets.moved.any(h => h.name in targets.voters)}}"
      unlisted: "{{outputs.raft.servers.filter(s => s.id not in targets.members.map(h => h.outputs.listed.entry.id))}}"
