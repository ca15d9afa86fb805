runbook: nomad/survey
title: Find out what is wrong with a Nomad region
description: |
  Reads every server once, stopped ones from their disks, and sorts them by what they need. `refloat diagnose` shows the
  result, and the other runbooks of this folder take their params from it.
owner: platform-team
risk: read-only
applies_to: { group: nomad_servers }

steps:
  - include: nomad/look
  - include: nomad/forwards

  - id: obstacles
    title: What needs a person?
    pick:
      foreign: { from: up, where: not empty(outputs.server.in_charge), at_least: 0 }
      absent:
        from: "up:!foreign"
        where: not outputs.server.is_server or outputs.see.service == "absent"
        at_least: 0
      expired: { from: up, where: outputs.peer.cause == "certificate_expired", at_least: 0 }
      crashed: { from: halted, where: outputs.peer.cause == "crash", at_least: 0 }
      interrupted: { from: up, where: outputs.see.pending, at_least: 0 }
      founders: { from: "blank:damaged", where: [ outputs.server.bootstraps, len(targets.servers) > 1 ], at_least: 0 }
      denied: { from: "best:&following", where: [ outputs.server.acls, outputs.see.raft?.from != "api" ], at_least: 0 }
      able: { from: "up:!absent:!expired:!crashed:!interrupted:!founders:!full:!hung", at_least: 0 }

  - id: commits
    set:                       # a voter with a full disk answers the leader, which stays one and commits nothing
      leads: >-
        {{len(outputs.raft.leaders) == 1 and (empty(targets.full) or len(targets.alive) + len(targets.holders.filter(
        h => h.name in targets.following and h.name not in targets.full)) >= outputs.rest.majority)}}

  - id: with-leader
    title: With a leader, what does each of the others need?
    pick:
      outside: { from: "able:!in_place:!cut:!ahead", where: outputs.commits.leads, at_least: 0 }
      wedged: { from: "moved:&leaders", where: len(outputs.raft.servers) < 3, at_least: 0 }   # it skips its own entry
      useless: { from: "outside:&damaged", at_least: 0 }
      resting: { from: "outside:&halted:&holders:&members", at_least: 0 }
      returning: { from: "outside:!useless:!resting:!wedged", at_least: 0 }
      removable: { from: "silent:&members:!alive", at_least: 0 }

  - id: without-leader
    title: Without a leader, who could elect one?
    pick:
      candidates:              # a server votes only for one that it knows as a voter, and whose log is not older
        from: "holders:&members:!unread"
        where: >-
          len(targets.holders.filter(h => (h.outputs.peer.rank ?? 0) <= (outputs.peer.rank ?? 0)
          and h.outputs.server.rpc_address in outputs.peer.voters
          and h.outputs.peer.servers.any(s => s.voter and s.id == outputs.peer.id)))
          >= max(outputs.rest.majority, majority(outputs.peer.voters))
        at_least: 0
      electors: { from: "holders:unread:&able:!cut", where: empty(targets.following), at_least: 0 }
      sleepers: { from: "electors:&halted", at_least: 0 }
      agreeing:                # with the newest copy
        from: "holders:&members:&able"
        where:
          - same_set(outputs.peer.addresses, targets.best.one.outputs.peer.addresses)
          - outputs.server.rpc_address not in targets.best.one.outputs.reach.ports.silent
        at_least: 0
      survivors:               # of two, the one with the newest data wins the election; of more, that is not certain
        from: copies
        where: >-
          host.name in targets.best or (host.name in targets.agreeing and targets.best.one.name in targets.agreeing
          and len(targets.agreeing) <= min(2, outputs.rest.majority - 1))
        at_least: 0
      lost: { from: "servers:!survivors", at_least: 0 }
      newer_damaged:
        from: damaged
        where: [ empty(targets.following), (outputs.peer.rank ?? -1) > (targets.best.one.outputs.peer.rank ?? 0) ]
        at_least: 0
      unplaced: { from: "best:&moved", where: empty(outputs.server.own_rpc_address), at_least: 0 }

  - id: found
    set:
      running: "{{outputs.rest.unlisted.filter(a => a in outputs.raft.open)}}"
      misplaced: >-
        {{len(outputs.raft.voters) == 1 and len(outputs.raft.leaders) <= 1
        and targets.best.all(h => h.name in targets.moved and h.outputs.in.entry.voter)}}
      best_can: "{{targets.best.all(h => h.name in targets.able) and empty(targets.unplaced) and empty(targets.split)}}"
      votes: "{{len(targets.in_place) + len(targets.alive.filter(h => h.name in targets.members))}}"
      whole: >-
        {{len(outputs.raft.leaders) == 1 and len(targets.in_place) == len(targets.servers)
        and len(targets.able) == len(targets.servers) and len(outputs.raft.servers) == len(targets.servers)}}

  - id: way
    title: Choose the way on
    set:
      elect: >-
        {{len(targets.electors) >= outputs.rest.majority and empty(targets.split)
        and (not empty(targets.candidates) or not empty(targets.unread))}}
      force: >-
        {{empty(targets.following) and not empty(outputs.raft.voters) and empty(targets.candidates)
        and outputs.found.best_can and not outputs.found.misplaced and empty(targets.unread) and empty(targets.hung)
        and empty(targets.alive) and empty(outputs.found.running) and empty(targets.newer_damaged)}}
      unsure: >-
        {{empty(targets.up) or not empty(targets.denied)
        or (not empty(targets.foreign) and not outputs.found.whole)
        or (not empty(targets.following) and empty(outputs.raft.servers))
        or (empty(targets.following) and not empty(targets.hung) and empty(targets.full))
        or (not empty(targets.alive) and outputs.found.votes == len(targets.servers))}}

  - id: table
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: row
        set:
          server: "{{host.name}}"
          reachable: "{{host.name in targets.up}}"
          running: "{{host.name not in targets.halted if host.name in targets.up else null}}"
          voter: "{{null if empty(outputs.raft.servers) else outputs.in.entry?.voter ?? false}}"
          leader: "{{host.name in targets.leaders if host.name in targets.up else null}}"
          index: "{{outputs.see.raft?.index if host.name in targets.up else null}}"
          why: >-
            {{"" if host.name in targets.silent
            else outputs.see.obstacle.why if not empty(outputs.see.obstacle.why)
            else concat("cut off from ", targets.hub.one.name) if host.name in targets.cut
            else "no data" if host.name in targets.blank
            else concat("moved from ", outputs.in.entry.address) if host.name in targets.moved
            else "" if host.name in targets.in_place or host.name not in targets.following
            else "does not know the leader by gossip" if outputs.through.works == false
            else "waits for its vote"}}

  - include: nomad/causes

outputs:
  state: >-
    "unknown" if outputs.way.unsure
    else "healthy" if outputs.found.whole
    else "degraded" if outputs.commits.leads
    else "outage"
  summary: outputs.summary.text
  hosts: targets.servers.map(h => h.outputs.row)
  causes: outputs.causes
  to_start: (targets.sleepers if outputs.way.elect else targets.resting).map(h => h.name)
  misplaced: outputs.found.misplaced and outputs.found.best_can
  gone: outputs.rest.unlisted.minus(outputs.found.running)
  # with a leader
  leads: outputs.commits.leads
  returning: targets.returning.map(h => h.name)
  useless: targets.useless.map(h => h.name)
  removable: targets.removable.map(h => h.name)
  # without one
  force: outputs.way.force
  survivors: targets.survivors.map(h => h.name)
  lost: targets.lost.map(h => h.name)
  damaged: targets.damaged.map(h => h.name)
  unknown_copies: union(targets.silent.map(h => h.name), targets.damaged.map(h => h.name), outputs.rest.unlisted)
  outsider: targets.best.any(h => h.name not in targets.members)
