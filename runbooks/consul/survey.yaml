runbook: consul/survey
title: Find out what is wrong with a Consul datacenter
description: |
  Reads every server once, stopped ones from their disks, and sorts them by what they need. `refloat diagnose` shows the
  result, and the other runbooks of this folder take their params from it.
owner: platform-team
risk: read-only
applies_to: { group: consul_servers }
include: consul/access

params:
  servers: { type: hosts, default: consul_servers, description: "All servers of this datacenter, also those that are down" }
  token:
    type: secret
    env: CONSUL_HTTP_TOKEN
    optional: true
    description: "Where ACLs are on: a token that may read `agent`"
  recovery_token:
    type: secret
    env: CONSUL_RECOVERY_TOKEN
    optional: true
    description: "Where ACLs are on: acl.tokens.agent_recovery (agent_master before 1.11). A server without a leader may know no other token"

defaults:
  env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}", RAFT_DIR: "{{outputs.server.data_dir}}/raft" }

steps:
  - id: server
    title: Read the settings of the servers
    hosts: servers
    use: { runbook: consul/server, params: { token: "{{params.token}}", table: false } }

  - id: reachable
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: servers, reachable: false, at_least: 0 }

  - id: see
    title: Read the Raft state, what keeps Consul from working, and whom each server reaches
    hosts: up
    gather:
      raft: { command: { script: raft.sh }, parse: json, timeout: 1m }
      obstacle:
        command:
          script: obstacle.sh
          args:
            - "{{outputs.server.data_dir}}"
            - "{{outputs.server.log}}"
            - "{{outputs.server.running}}"
            - '{{outputs.server.rpc_cert ?? ""}}'
            - '{{outputs.server.rpc_ca ?? ""}}'
        parse: json
        timeout: 30s
      up: { command: { script: reach.sh, args: [ "3", '{{targets.up.map(h => h.outputs.server.rpc_address).join(" ")}}' ] }, parse: json }
      silent: { command: { script: reach.sh, args: [ "0.7", '{{targets.silent.map(h => h.outputs.server.rpc_address).join(" ")}}' ] }, parse: json }

  - id: ask
    title: Ask for the leader where Consul refuses the tokens
    hosts: up
    when: [ outputs.server.running, outputs.server.acls ?? false, outputs.see.raft?.from != "api" ]
    gather:
      leader: { http: { api: consul, path: /v1/status/leader }, parse: json, optional: true }

  - id: own
    title: Keep what each server says of itself
    hosts: up
    set:
      answers: '{{outputs.see.raft?.from == "api" or outputs.ask.leader != null}}'
      leader: '{{outputs.ask.leader ?? outputs.see.raft?.leader ?? ""}}'
      # Raft compares logs by the term of the last entry, then by its index. -1: unknown.
      rank: "{{-1 if empty(outputs.see.raft) else outputs.see.raft.term * 1000000000000 + outputs.see.raft.index}}"
      servers: "{{outputs.see.raft?.servers ?? []}}"
      id: '{{outputs.server.rpc_address if int(outputs.server.raft_protocol ?? 3) == 2 else (outputs.server.node_id ?? "")}}'
      cause: "{{outputs.see.obstacle.cause}}"

  - id: copies
    title: Who has a usable copy of the data, and who leads?
    pick:
      damaged: { from: up, where: [ outputs.own.cause == "damaged", not outputs.own.answers ], at_least: 0 }
      blank:                   # its disk is new, or it was fenced
        from: "up:!damaged"
        where:
          - outputs.server.has_data != null
          - outputs.own.rank == 0 or (empty(outputs.server.store) and outputs.own.rank == -1)
        at_least: 0
      emptied: { from: blank, where: [ outputs.server.has_data, outputs.own.rank == -1 ], at_least: 0 }   # snapshots may remain
      copies: { from: "up:!damaged:!blank", at_least: 0 }
      unread: { from: copies, where: empty(outputs.own.servers), at_least: 0 }
      leaders: { from: up, where: outputs.own.leader == outputs.server.rpc_address, at_least: 0 }
      led:                     # a leader that we can ask must say so itself
        from: up
        where:
          - not empty(outputs.own.leader)
          - >-
            outputs.own.leader in targets.leaders.map(h => h.outputs.server.rpc_address)
            or not (outputs.own.leader in targets.up.map(h => h.outputs.server.rpc_address)
            or outputs.own.leader in outputs.see.silent.silent)
        at_least: 0
      best:                    # its Raft configuration counts: the leader's, else that of the newest copy
        from: up
        highest:
          - 2 if host.name in targets.led else 1 if host.name in targets.copies else 0
          - 1 if host.name in targets.leaders else 0
          - outputs.own.rank
          - 1 if outputs.own.answers else 0
        at_least: 0

  - id: through
    title: Do requests reach the leader?
    why: A server can follow the leader in Raft and not know it by gossip. It then refuses its clients.
    hosts: "led:!leaders"
    gather:
      refused:                 # not `http`, whose timeout would leave the whole survey unknown
        command: "timeout 9 consul kv get refloat/canary 2>&1 | grep -c 'response code: 500' || true"
        value: result.value == "1"
        optional: true
        timeout: 30s

  - id: gossip
    title: Whom does gossip call alive?
    hosts: "best:&led"
    when: not empty(targets.silent)
    gather:
      alive:
        http: { api: consul, path: /v1/agent/members }
        parse: json
        value: result.body.filter(m => m.Status == 1).map(m => m.Name) if result.status == 200 else null
        optional: true

  - id: raft
    title: Keep the Raft configuration
    set:
      servers: "{{first(targets.best.map(h => h.outputs.own.servers)) ?? []}}"
      voters: "{{(first(targets.best.map(h => h.outputs.own.servers)) ?? []).filter(s => s.voter)}}"
      rank: "{{first(targets.best.map(h => h.outputs.own.rank)) ?? -1}}"
      leaders: "{{unique(targets.led.map(h => h.outputs.own.leader))}}"

  - id: in-raft
    title: Find each server in it
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: listed
        set:                   # Raft knows a server by its ID, whatever its address is now
          entry: >-
            {{outputs.raft.servers.find(s => s.id == (outputs.own.id ?? "")) if host.name in targets.copies
            else (outputs.raft.servers.find(s => s.address == outputs.server.rpc_address)
            ?? outputs.raft.servers.find(s => s.id == (outputs.server.node_id ?? "")))}}

  - id: places
    title: Who votes, who has moved, and what needs a person?
    pick:
      members: { from: servers, where: not empty(outputs.listed.entry), at_least: 0 }
      voters: { from: members, where: outputs.listed.entry.voter, at_least: 0 }
      stand_ins:               # wiped, so with a new ID; Raft still sends to its address, and counts its vote
        from: "copies:!members"
        where:
          - outputs.server.rpc_address in outputs.raft.voters.map(s => s.address)
          - outputs.server.rpc_address not in targets.members.map(h => h.outputs.listed.entry.address)
        at_least: 0
      moved: { from: "members:&up", where: outputs.listed.entry.address != outputs.server.rpc_address, at_least: 0 }
      stopped: { from: up, where: [ not outputs.own.answers, not outputs.server.running or not empty(outputs.own.cause) ], at_least: 0 }
      hung: { from: "up:!stopped", where: not outputs.own.answers, at_least: 0 }
      full: { from: up, where: outputs.see.obstacle.disk_full, at_least: 0 }
      full_voters: { from: "voters:&led:&full", at_least: 0 }
      writers: { from: "voters:&led:!full", at_least: 0 }
      expired: { from: up, where: outputs.own.cause == "certificate_expired", at_least: 0 }
      crashed: { from: stopped, where: outputs.own.cause == "crash", at_least: 0 }
      interrupted: { from: copies, where: outputs.own.cause == "interrupted", at_least: 0 }
      too_old: { from: "copies:&stopped", where: outputs.own.cause == "too_old", at_least: 0 }
      absent: { from: stopped, where: empty(outputs.server.version), at_least: 0 }
      able: { from: "up:!full:!expired:!crashed:!absent", at_least: 0 }
      alive:                   # only we cannot reach it
        from: silent
        where: outputs.server.rpc_address in (first(targets.best.map(h => h.outputs.see.silent.open)) ?? [])
        at_least: 0
      hub:                     # the leader, else the copy that reaches most of the others
        from: up
        highest:
          - 2 if host.name in targets.led else 1 if host.name in targets.copies else 0
          - 1 if host.name in targets.leaders else 0
          - 0 - len(outputs.see.up.silent)
          - outputs.own.rank
        at_least: 0
      cut:
        from: "up:!led:!hub"
        where: >-
          outputs.server.rpc_address in targets.hub.one.outputs.see.up.silent
          or targets.hub.one.outputs.server.rpc_address in outputs.see.up.silent
        at_least: 0

  - id: rest
    set:
      unlisted: "{{outputs.raft.servers.map(s => s.address).minus(union(targets.members.map(h => h.outputs.listed.entry.address), targets.stand_ins.map(h => h.outputs.server.rpc_address)))}}"
      majority: "{{majority(targets.servers if empty(outputs.raft.voters) else outputs.raft.voters)}}"

  - id: commits
    set:                       # a voter with a full disk answers the leader, which stays one and commits nothing
      jammed: "{{not empty(targets.full_voters) and len(targets.writers) + len(targets.alive) < outputs.rest.majority}}"

  - id: strangers
    title: Do the servers answer that the inventory lacks?
    hosts: best
    when: not empty(outputs.rest.unlisted)
    gather:
      ports: { command: { script: reach.sh, args: [ "2", '{{outputs.rest.unlisted.join(" ")}}' ] }, parse: json }

  - id: unlisted
    set:
      alive: "{{first(targets.best.map(h => h.outputs.strangers.ports))?.not_down ?? []}}"

  - id: with-leader
    title: With a leader, what does each of the others need?
    pick:
      outside: { from: "able:!led:!cut:!hung:!interrupted", where: [ len(outputs.raft.leaders) == 1, not outputs.commits.jammed ], at_least: 0 }
      ahead:                   # of another history: its log is later than the leader's, or it counts none of the cluster
        from: outside
        where: >-
          (not empty(targets.leaders) and outputs.own.rank > outputs.raft.rank and outputs.raft.rank >= 0)
          or (not empty(outputs.own.servers)
          and outputs.own.servers.all(s => s.id not in targets.led.map(h => h.outputs.own.id))
          and outputs.own.servers.all(s => s.address not in targets.led.map(h => h.outputs.server.rpc_address)))
        at_least: 0
      useless: { from: "damaged:too_old:&outside:!ahead", at_least: 0 }
      strays: { from: "outside:&copies:!useless:!ahead:!members", at_least: 0 }
      rivals: { from: "cut:hung:alive:!members:!blank:!damaged:!stopped", at_least: 0 }
      held_back: { from: strays, where: not empty(targets.rivals), at_least: 0 }   # with those, they may be an old majority
      one_by_one:              # started together, servers from before a recovery would elect a leader of their own
        from: "outside:!useless:!ahead:!held_back"
        where: host.name in targets.blank or (len(targets.strays) > 1 and host.name in targets.strays)
        at_least: 0
      returning: { from: "outside:!useless:!ahead:!held_back:!one_by_one", at_least: 0 }
      in_place: { from: "led:&voters:&copies:!moved", at_least: 0 }
      joining: { from: "led:!in_place:&able", at_least: 0 }
      estranged: { from: "led:!leaders", where: outputs.through.refused ?? false, at_least: 0 }
      removable:               # Consul forgets only a server that has failed in its gossip
        from: "silent:&members:!alive"
        where:
          - len(outputs.raft.leaders) == 1
          - outputs.server.node_name not in (first(targets.best.map(h => h.outputs.gossip.alive)) ?? [])
        at_least: 0

  - id: without-leader
    title: Without a leader, who could elect one?
    pick:
      holders:
        from: copies
        where: [ empty(targets.led), empty(outputs.raft.voters) or host.name in targets.voters or host.name in targets.stand_ins ]
        at_least: 0
      electors: { from: "holders:&able:!cut:!hung:!interrupted", at_least: 0 }
      sleepers: { from: "electors:&stopped", at_least: 0 }
      agreeing:                # with the newest copy, at their old addresses
        from: "copies:&members:&able:!moved"
        where:
          - >-
            empty(outputs.own.servers)
            or same_set(outputs.own.servers.map(s => s.address), outputs.raft.servers.map(s => s.address))
          - outputs.server.rpc_address not in targets.best.one.outputs.see.up.silent
        at_least: 0
      survivors:               # of two, the one with the newest data wins the election; of more, that is not certain
        from: copies
        where: >-
          host.name == targets.best.one.name
          or (host.name in targets.agreeing and targets.best.one.name in targets.agreeing and len(targets.agreeing) <= 2)
        at_least: 0
      lost: { from: "servers:!survivors", at_least: 0 }
      uncompared: { from: "copies:!survivors", where: outputs.own.rank == -1, at_least: 0 }
      newer_damaged: { from: damaged, where: [ empty(targets.led), outputs.own.rank > outputs.raft.rank ], at_least: 0 }
      unplaced: { from: "survivors:&moved", where: [ empty(targets.led), empty(outputs.server.own_rpc_address) ], at_least: 0 }
      split:                   # it was recovered without the server that has the latest term, and has gone on
        from: electors
        where:
          - not empty(outputs.own.servers)
          - targets.best.one.outputs.own.id not in outputs.own.servers.map(s => s.id)
          - host.name != targets.best.one.name
          - outputs.see.raft.index > targets.best.one.outputs.see.raft.index or len(outputs.own.servers) == 1
        at_least: 0
      left_unread:             # with no server running, it may be the one that knows the voters
        from: "copies:&stopped:!electors"
        where: [ outputs.own.rank == -1, len(targets.electors) == len(targets.sleepers) ]
        at_least: 0
      newest_is_stuck: { from: "best:&copies:!able", at_least: 0 }
      newest_too: { from: "best:&copies:&stopped:&able:!cut:!interrupted:!electors", at_least: 0 }   # it has no vote, and may start
      newest_is_left_out: { from: "best:&stopped:!electors:!newest_too", where: outputs.own.rank not in targets.electors.map(h => h.outputs.own.rank), at_least: 0 }
      outsider: { from: "best:!members", at_least: 0 }

  - id: way
    title: Choose the way on
    set:
      leads: "{{len(outputs.raft.leaders) == 1 and not outputs.commits.jammed}}"
      elect: >-
        {{len(targets.electors) >= outputs.rest.majority
        and empty(targets.newest_is_left_out)
        and empty(targets.left_unread)
        and empty(targets.split)}}
      force: >-
        {{empty(targets.led)
        and not empty(outputs.raft.voters)
        and not empty(targets.survivors)
        and len(targets.holders) < outputs.rest.majority
        and empty(targets.alive)
        and empty(outputs.unlisted.alive)
        and empty(targets.uncompared)
        and empty(targets.newest_is_stuck)
        and empty(targets.newer_damaged)
        and empty(targets.unplaced)
        and empty(targets.split)}}
      whole: >-
        {{len(outputs.raft.leaders) == 1
        and len(targets.in_place) == len(targets.servers)
        and len(targets.able) == len(targets.servers)
        and empty(outputs.rest.unlisted)
        and empty(targets.estranged)}}
      unsure: >-
        {{empty(targets.up)
        or (not empty(targets.led) and empty(outputs.raft.servers))
        or (empty(targets.led) and not empty(targets.hung) and empty(targets.full) and empty(targets.expired))
        or (not empty(targets.led)
        and len(targets.in_place) + len(targets.alive) == len(targets.servers)
        and not empty(targets.alive))}}
      votes: "{{len(union(targets.in_place, targets.alive))}}"

  - id: table
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: row
        set:
          server: "{{host.name}}"
          reachable: "{{host.name in targets.up}}"
          running: "{{host.name not in targets.stopped if host.name in targets.up else null}}"
          voter: "{{null if empty(outputs.raft.servers) else host.name in targets.voters}}"
          leader: "{{host.name in targets.leaders if host.name in targets.up else null}}"
          index: "{{outputs.see.raft?.index if host.name in targets.up else null}}"
          why: >-
            {{#if host.name in targets.silent}}{{else if not empty(outputs.see.obstacle.why)}}{{outputs.see.obstacle.why}}{{else if host.name in targets.cut}}cut
            off from {{targets.hub.one.name}}{{else if host.name in targets.blank}}no
            data{{else if host.name in targets.moved}}moved from {{outputs.listed.entry.address}}{{/if}}

  - id: causes
    set:
      two_leaders: >-
        {{#if len(outputs.raft.leaders) > 1}}Both {{outputs.raft.leaders.join(" and ")}} lead and take writes. Decide which
        side keeps its data, and stop Consul on the other.{{/if}}
      silent: >-
        {{#if not empty(targets.silent)}}{{join(targets.silent)}} cannot be reached{{#if not empty(targets.alive)}}, but
        Consul answers on {{join(targets.alive)}}: repair SSH there.{{else}}. If you can, bring
        {{"it" if len(targets.silent) == 1 else "them"}} back: that loses nothing.{{/if}}{{/if}}
      partition: >-
        {{#if not empty(targets.cut)}}{{join(targets.cut)}} and {{targets.hub.one.name}} do not reach each other on the port
        of server RPC. Repair the network or the firewall.{{/if}}
      no_forwarding: >-
        {{#if not empty(targets.estranged)}}Requests to {{join(targets.estranged)}} do not reach the leader. If this lasts, run
        `consul join {{targets.best.one.outputs.server.serf_address}}` there.{{/if}}
      disk_full: "{{#if not empty(targets.full)}}The disk for Consul's data is full on {{join(targets.full)}}. Free some space, but delete nothing in its folder.{{/if}}"
      certificate_expired: "{{#if not empty(targets.expired)}}A certificate has expired on {{join(targets.expired)}}. Renew it, and restart Consul there.{{/if}}"
      crash: "{{#if not empty(targets.crashed)}}Consul ends with an error on {{join(targets.crashed)}}. Correct what its log names, and start it.{{/if}}"
      not_installed: "{{#if not empty(targets.absent)}}Consul is not installed on {{join(targets.absent)}}. Install and configure it, and do not start it.{{/if}}"
      no_answer: >-
        {{#if not empty(targets.hung)}}Consul runs on {{join(targets.hung)}} and does not answer. With ACLs, export
        CONSUL_HTTP_TOKEN; else check `http_addr`, or restart it.{{/if}}
      interrupted: >-
        {{#if not empty(targets.interrupted)}}A recovery left raft/peers.json on {{join(targets.interrupted)}}, and Consul reads it
        when it starts. Resume or undo that run: `refloat runs`.{{/if}}
      newer_data: >-
        {{#if not empty(targets.ahead)}}{{join(targets.ahead)}} may have writes that the cluster lacks, and must not start with them.
        To give them up, run consul/failed-server-rejoin with discard_data=true.{{/if}}
      two_histories: >-
        {{#if not empty(targets.split)}}{{join(targets.split)}} and {{targets.best.one.name}} belong to two clusters, as after a
        recovery without a fence. Decide whose data stays, and name the others as `lost` of consul/quorum-loss.{{/if}}
      damaged: >-
        {{#if not empty(targets.newer_damaged)}}Consul does not start with the data of {{join(targets.newer_damaged)}}, which is the
        newest. Repair it, or give it up: consul/quorum-loss with discard_data=true.{{/if}}
      address: >-
        {{#if not empty(targets.unplaced)}}The address of {{join(targets.unplaced)}} cannot be read while Consul is stopped. Start it
        there, or set `consul_address` in the inventory.{{/if}}
      unlisted: >-
        {{#if not empty(outputs.unlisted.alive)}}{{join(outputs.unlisted.alive)}} is in Raft and may still run, but the inventory lacks
        it. Add it to the group of servers.{{/if}}
      unread: >-
        {{#if not empty(targets.unread) and not outputs.way.elect and not outputs.way.force
        and (empty(targets.led) or empty(outputs.raft.servers))}}The
        Raft log of {{join(targets.unread)}} cannot be read. Start Consul there; with ACLs, export CONSUL_HTTP_TOKEN and
        CONSUL_RECOVERY_TOKEN.{{/if}}
      no_data: >-
        {{#if empty(targets.led) and empty(targets.copies) and not empty(targets.up)}}No reachable server has usable data. Is
        its disk mounted? If the data is gone, restore a backup with consul/snapshot-restore.{{/if}}
      election: >-
        {{#if outputs.way.elect and empty(targets.sleepers) and empty(targets.moved)}}Enough servers run to elect a leader, so an
        election may be under way. If this lasts, read their logs.{{/if}}

  - id: summary
    set:
      text: >-
        {{#if empty(targets.up)}}No server can be reached.{{else if len(outputs.raft.leaders) > 1}}There is more than one
        leader.{{else if outputs.commits.jammed}}There is a leader, but too few voters have disk space: writes fail, or soon
        will.{{else if not outputs.way.leads}}No server knows a leader, so Consul takes no writes.{{#if not empty(targets.copies)}} An
        election needs {{outputs.rest.majority}} {{"voter" if outputs.rest.majority == 1 else "voters"}}, and {{len(targets.holders)}}
        can be reached with {{"its" if len(targets.holders) == 1 else "their"}} data.{{/if}}{{else if empty(outputs.raft.servers)}}There
        is a leader.{{else}}There is a leader, and {{outputs.way.votes}} of {{len(targets.servers)}} servers vote. The cluster
        survives {{"no" if outputs.way.votes <= outputs.rest.majority else outputs.way.votes - outputs.rest.majority}}
        {{"failures" if outputs.way.votes - outputs.rest.majority > 1 else "failure"}}.{{/if}}

outputs:
  state: >-
    "unknown" if outputs.way.unsure
    else "healthy" if outputs.way.whole
    else "degraded" if outputs.way.leads
    else "outage"
  summary: outputs.summary.text
  hosts: targets.servers.map(h => h.outputs.row)
  causes: outputs.causes
  # with a leader
  led: targets.led.map(h => h.name)
  returning: targets.returning.map(h => h.name)
  one_by_one: targets.one_by_one.map(h => h.name)
  useless: targets.useless.map(h => h.name)
  joining: targets.joining.map(h => h.name) if outputs.way.leads else []
  removable: targets.removable.map(h => h.name)
  misplaced: >-
    outputs.way.leads and len(outputs.raft.servers) == 1 and first(targets.best.map(h => h.name)) in targets.moved
  best: targets.best.map(h => h.name)
  leads: outputs.way.leads
  # without one
  to_start: >-
    union(targets.electors if empty(targets.sleepers) else targets.sleepers, targets.newest_too).map(h => h.name)
    if outputs.way.elect else []
  stopped: not empty(targets.sleepers)
  force: outputs.way.force
  survivors: targets.survivors.map(h => h.name)
  lost: targets.lost.map(h => h.name)
  unknown_copies: union(targets.silent.map(h => h.name), targets.damaged.map(h => h.name), outputs.rest.unlisted)
  damaged: union(targets.damaged, targets.emptied).map(h => h.name)
  outsider: not empty(targets.outsider)
  # with or without
  gone: outputs.rest.unlisted.minus(outputs.unlisted.alive)
