runbook: consul/survey
title: Find out what is wrong with a Consul datacenter
description: |
  Reads every server once, stopped ones from their disks, and sorts them by what they need. `refloat diagnose` shows the
  result, and the other runbooks of this folder take their params from it.
owner: platform-team
risk: read-only
applies_to: { group: consul_servers }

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
  sudo: true                   # Consul's data, certificates and processes belong to its own user
  env:                         # read from each server; null values are omitted
    PATH: "{{outputs.server.path}}"
    CONSUL_HTTP_ADDR: "{{outputs.server.http_addr}}"
    CONSUL_HTTP_TOKEN: "{{params.token}}"
    CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}"
    CONSUL_CACERT: "{{outputs.server.ca}}"
    CONSUL_CAPATH: "{{outputs.server.ca_path}}"
    CONSUL_CLIENT_CERT: "{{outputs.server.cert}}"
    CONSUL_CLIENT_KEY: "{{outputs.server.key}}"
    CONSUL_TLS_SERVER_NAME: "{{outputs.server.tls_server_name}}"
    RAFT_DIR: "{{outputs.server.data_dir}}/raft"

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
            - '{{default outputs.server.rpc_cert ""}}'
            - '{{default outputs.server.rpc_ca ""}}'
        parse: json
        timeout: 30s
      up: { command: { script: reach.sh, args: [ "3", '{{join (pluck targets.up "outputs.server.rpc_address") " "}}' ] }, parse: json }
      silent: { command: { script: reach.sh, args: [ "0.7", '{{join (pluck targets.silent "outputs.server.rpc_address") " "}}' ] }, parse: json }

  - id: ask
    title: Ask for the leader where Consul refuses the tokens
    hosts: up
    when: [ outputs.server.running, default outputs.server.acls false, ne (get outputs.see.raft "from") "api" ]
    gather:
      leader: { http: { api: consul, path: /v1/status/leader }, parse: json, optional: true }

  - id: empty
    set: { list: [] }

  - id: own
    title: Keep what each server says of itself
    hosts: up
    set:
      answers: '{{or (eq (get outputs.see.raft "from") "api") (ne outputs.ask.leader null)}}'
      leader: '{{default outputs.ask.leader (default (get outputs.see.raft "leader") "")}}'
      # Raft compares logs by the term of the last entry, then by its index. -1: unknown.
      rank: "{{cond (empty outputs.see.raft) -1 (add (mul outputs.see.raft.term 1000000000000) outputs.see.raft.index)}}"
      servers: '{{default (get outputs.see.raft "servers") outputs.empty.list}}'
      id: '{{cond (eq (int (default outputs.server.raft_protocol 3)) 2) outputs.server.rpc_address (default outputs.server.node_id "")}}'
      cause: "{{outputs.see.obstacle.cause}}"

  - id: copies
    title: Who has a usable copy of the data, and who leads?
    pick:
      damaged: { from: up, where: [ eq outputs.own.cause "damaged", not outputs.own.answers ], at_least: 0 }
      blank:                   # its disk is new, or it was fenced
        from: "up:!damaged"
        where:
          - ne outputs.server.has_data null
          - or (eq outputs.own.rank 0) (and (empty outputs.server.store) (eq outputs.own.rank -1))
        at_least: 0
      emptied: { from: blank, where: [ outputs.server.has_data, eq outputs.own.rank -1 ], at_least: 0 }   # snapshots may remain
      copies: { from: "up:!damaged:!blank", at_least: 0 }
      unread: { from: copies, where: empty outputs.own.servers, at_least: 0 }
      leaders: { from: up, where: eq outputs.own.leader outputs.server.rpc_address, at_least: 0 }
      led:                     # a leader that we can ask must say so itself
        from: up
        where:
          - not (empty outputs.own.leader)
          - >-
            or (in outputs.own.leader (pluck targets.leaders "outputs.server.rpc_address"))
            (not (or (in outputs.own.leader (pluck targets.up "outputs.server.rpc_address"))
            (in outputs.own.leader outputs.see.silent.silent)))
        at_least: 0
      best:                    # its Raft configuration counts: the leader's, else that of the newest copy
        from: up
        highest:
          - cond (in host.name (pluck targets.led "name")) 2 (cond (in host.name (pluck targets.copies "name")) 1 0)
          - cond (in host.name (pluck targets.leaders "name")) 1 0
          - outputs.own.rank
          - cond outputs.own.answers 1 0
        at_least: 0

  - id: through
    title: Do requests reach the leader?
    why: A server can follow the leader in Raft and not know it by gossip. It then refuses its clients.
    hosts: "led:!leaders"
    gather:
      refused:                 # not `http`, whose timeout would leave the whole survey unknown
        command: "timeout 9 consul kv get refloat/canary 2>&1 | grep -c 'response code: 500' || true"
        value: eq result.value "1"
        optional: true
        timeout: 30s

  - id: gossip
    title: Whom does gossip call alive?
    hosts: "best:&led"
    when: not (empty targets.silent)
    gather:
      alive:
        http: { api: consul, path: /v1/agent/members }
        parse: json
        value: cond (eq result.status 200) (pluck (where result.body "Status" 1) "Name") null
        optional: true

  - id: raft
    title: Keep the Raft configuration
    set:
      servers: '{{default (first (pluck targets.best "outputs.own.servers")) outputs.empty.list}}'
      voters: '{{where (default (first (pluck targets.best "outputs.own.servers")) outputs.empty.list) "voter" true}}'
      rank: '{{default (first (pluck targets.best "outputs.own.rank")) -1}}'
      leaders: '{{unique (pluck targets.led "outputs.own.leader")}}'

  - id: in-raft
    title: Find each server in it
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: listed
        set:                   # Raft knows a server by its ID, whatever its address is now
          entry: >-
            {{cond (in host.name (pluck targets.copies "name")) (find outputs.raft.servers "id" (default outputs.own.id ""))
            (default (find outputs.raft.servers "address" outputs.server.rpc_address) (find outputs.raft.servers "id" (default outputs.server.node_id "")))}}

  - id: places
    title: Who votes, who has moved, and what needs a person?
    pick:
      members: { from: servers, where: not (empty outputs.listed.entry), at_least: 0 }
      voters: { from: members, where: outputs.listed.entry.voter, at_least: 0 }
      stand_ins:               # wiped, so with a new ID; Raft still sends to its address, and counts its vote
        from: "copies:!members"
        where:
          - in outputs.server.rpc_address (pluck outputs.raft.voters "address")
          - not (in outputs.server.rpc_address (pluck targets.members "outputs.listed.entry.address"))
        at_least: 0
      moved: { from: "members:&up", where: ne outputs.listed.entry.address outputs.server.rpc_address, at_least: 0 }
      stopped: { from: up, where: [ not outputs.own.answers, or (not outputs.server.running) (not (empty outputs.own.cause)) ], at_least: 0 }
      hung: { from: "up:!stopped", where: not outputs.own.answers, at_least: 0 }
      full: { from: up, where: outputs.see.obstacle.disk_full, at_least: 0 }
      full_voters: { from: "voters:&led:&full", at_least: 0 }
      writers: { from: "voters:&led:!full", at_least: 0 }
      expired: { from: up, where: eq outputs.own.cause "certificate_expired", at_least: 0 }
      crashed: { from: stopped, where: eq outputs.own.cause "crash", at_least: 0 }
      interrupted: { from: copies, where: eq outputs.own.cause "interrupted", at_least: 0 }
      too_old: { from: "copies:&stopped", where: eq outputs.own.cause "too_old", at_least: 0 }
      absent: { from: stopped, where: empty outputs.server.version, at_least: 0 }
      able: { from: "up:!full:!expired:!crashed:!absent", at_least: 0 }
      alive:                   # only we cannot reach it
        from: silent
        where: in outputs.server.rpc_address (default (first (pluck targets.best "outputs.see.silent.open")) outputs.empty.list)
        at_least: 0
      hub:                     # the leader, else the copy that reaches most of the others
        from: up
        highest:
          - cond (in host.name (pluck targets.led "name")) 2 (cond (in host.name (pluck targets.copies "name")) 1 0)
          - cond (in host.name (pluck targets.leaders "name")) 1 0
          - sub 0 (len outputs.see.up.silent)
          - outputs.own.rank
        at_least: 0
      cut:
        from: "up:!led:!hub"
        where: >-
          or (in outputs.server.rpc_address targets.hub.one.outputs.see.up.silent)
          (in targets.hub.one.outputs.server.rpc_address outputs.see.up.silent)
        at_least: 0

  - id: rest
    set:
      unlisted: '{{minus (pluck outputs.raft.servers "address") (union (pluck targets.members "outputs.listed.entry.address") (pluck targets.stand_ins "outputs.server.rpc_address"))}}'
      majority: "{{majority (cond (empty outputs.raft.voters) targets.servers outputs.raft.voters)}}"

  - id: commits
    set:                       # a voter with a full disk answers the leader, which stays one and commits nothing
      jammed: "{{and (not (empty targets.full_voters)) (lt (add (len targets.writers) (len targets.alive)) outputs.rest.majority)}}"

  - id: strangers
    title: Do the servers answer that the inventory lacks?
    hosts: best
    when: not (empty outputs.rest.unlisted)
    gather:
      ports: { command: { script: reach.sh, args: [ "2", '{{join outputs.rest.unlisted " "}}' ] }, parse: json }

  - id: unlisted
    set:
      alive: '{{default (get (first (pluck targets.best "outputs.strangers.ports")) "not_down") outputs.empty.list}}'

  - id: with-leader
    title: With a leader, what does each of the others need?
    pick:
      outside: { from: "able:!led:!cut:!hung:!interrupted", where: [ eq (len outputs.raft.leaders) 1, not outputs.commits.jammed ], at_least: 0 }
      ahead:                   # of another history: its log is later than the leader's, or it counts none of the cluster
        from: outside
        where: >-
          or (and (not (empty targets.leaders)) (gt outputs.own.rank outputs.raft.rank) (gte outputs.raft.rank 0))
          (and (not (empty outputs.own.servers))
          (subset (pluck outputs.own.servers "id") (minus (pluck outputs.own.servers "id") (pluck targets.led "outputs.own.id")))
          (subset (pluck outputs.own.servers "address") (minus (pluck outputs.own.servers "address") (pluck targets.led "outputs.server.rpc_address"))))
        at_least: 0
      useless: { from: "damaged:too_old:&outside:!ahead", at_least: 0 }
      strays: { from: "outside:&copies:!useless:!ahead:!members", at_least: 0 }
      rivals: { from: "cut:hung:alive:!members:!blank:!damaged:!stopped", at_least: 0 }
      held_back: { from: strays, where: not (empty targets.rivals), at_least: 0 }   # with those, they may be an old majority
      one_by_one:              # started together, servers from before a recovery would elect a leader of their own
        from: "outside:!useless:!ahead:!held_back"
        where: or (in host.name (pluck targets.blank "name")) (and (gt (len targets.strays) 1) (in host.name (pluck targets.strays "name")))
        at_least: 0
      returning: { from: "outside:!useless:!ahead:!held_back:!one_by_one", at_least: 0 }
      in_place: { from: "led:&voters:&copies:!moved", at_least: 0 }
      joining: { from: "led:!in_place:&able", at_least: 0 }
      estranged: { from: "led:!leaders", where: default outputs.through.refused false, at_least: 0 }
      removable:               # Consul forgets only a server that has failed in its gossip
        from: "silent:&members:!alive"
        where:
          - eq (len outputs.raft.leaders) 1
          - not (in outputs.server.node_name (default (first (pluck targets.best "outputs.gossip.alive")) outputs.empty.list))
        at_least: 0

  - id: without-leader
    title: Without a leader, who could elect one?
    pick:
      holders:
        from: copies
        where: [ empty targets.led, or (empty outputs.raft.voters) (in host.name (union (pluck targets.voters "name") (pluck targets.stand_ins "name"))) ]
        at_least: 0
      electors: { from: "holders:&able:!cut:!hung:!interrupted", at_least: 0 }
      sleepers: { from: "electors:&stopped", at_least: 0 }
      agreeing:                # with the newest copy, at their old addresses
        from: "copies:&members:&able:!moved"
        where:
          - or (empty outputs.own.servers) (same_set (pluck outputs.own.servers "address") (pluck outputs.raft.servers "address"))
          - not (in outputs.server.rpc_address targets.best.one.outputs.see.up.silent)
        at_least: 0
      survivors:               # of two, the one with the newest data wins the election; of more, that is not certain
        from: copies
        where: >-
          or (eq host.name targets.best.one.name)
          (and (in host.name (pluck targets.agreeing "name")) (in targets.best.one.name (pluck targets.agreeing "name")) (lte (len targets.agreeing) 2))
        at_least: 0
      lost: { from: "servers:!survivors", at_least: 0 }
      uncompared: { from: "copies:!survivors", where: eq outputs.own.rank -1, at_least: 0 }
      newer_damaged: { from: damaged, where: [ empty targets.led, gt outputs.own.rank outputs.raft.rank ], at_least: 0 }
      unplaced: { from: "survivors:&moved", where: [ empty targets.led, empty outputs.server.own_rpc_address ], at_least: 0 }
      split:                   # it was recovered without the server that has the latest term, and has gone on
        from: electors
        where:
          - not (empty outputs.own.servers)
          - not (in targets.best.one.outputs.own.id (pluck outputs.own.servers "id"))
          - ne host.name targets.best.one.name
          - or (gt outputs.see.raft.index targets.best.one.outputs.see.raft.index) (eq (len outputs.own.servers) 1)
        at_least: 0
      left_unread:             # with no server running, it may be the one that knows the voters
        from: "copies:&stopped:!electors"
        where: [ eq outputs.own.rank -1, eq (len targets.electors) (len targets.sleepers) ]
        at_least: 0
      newest_is_stuck: { from: "best:&copies:!able", at_least: 0 }
      newest_too: { from: "best:&copies:&stopped:&able:!cut:!interrupted:!electors", at_least: 0 }   # it has no vote, and may start
      newest_is_left_out: { from: "best:&stopped:!electors:!newest_too", where: not (in outputs.own.rank (pluck targets.electors "outputs.own.rank")), at_least: 0 }
      outsider: { from: "best:!members", at_least: 0 }

  - id: way
    title: Choose the way on
    set:
      leads: "{{and (eq (len outputs.raft.leaders) 1) (not outputs.commits.jammed)}}"
      elect: >-
        {{and (gte (len targets.electors) outputs.rest.majority) (empty targets.newest_is_left_out) (empty targets.left_unread)
        (empty targets.split)}}
      force: >-
        {{and (empty targets.led) (not (empty outputs.raft.voters)) (not (empty targets.survivors))
        (lt (len targets.holders) outputs.rest.majority) (empty targets.alive) (empty outputs.unlisted.alive)
        (empty targets.uncompared) (empty targets.newest_is_stuck) (empty targets.newer_damaged) (empty targets.unplaced)
        (empty targets.split)}}
      whole: >-
        {{and (eq (len outputs.raft.leaders) 1) (eq (len targets.in_place) (len targets.servers))
        (eq (len targets.able) (len targets.servers)) (empty outputs.rest.unlisted) (empty targets.estranged)}}
      unsure: >-
        {{or (empty targets.up) (and (not (empty targets.led)) (empty outputs.raft.servers))
        (and (empty targets.led) (not (empty targets.hung)) (empty targets.full) (empty targets.expired))
        (and (not (empty targets.led)) (eq (add (len targets.in_place) (len targets.alive)) (len targets.servers)) (not (empty targets.alive)))}}
      votes: '{{len (union (pluck targets.in_place "name") (pluck targets.alive "name"))}}'

  - id: table
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: row
        set:
          server: "{{host.name}}"
          reachable: '{{in host.name (pluck targets.up "name")}}'
          running: '{{cond (in host.name (pluck targets.up "name")) (not (in host.name (pluck targets.stopped "name"))) null}}'
          voter: '{{cond (empty outputs.raft.servers) null (in host.name (pluck targets.voters "name"))}}'
          leader: '{{cond (in host.name (pluck targets.up "name")) (in host.name (pluck targets.leaders "name")) null}}'
          index: '{{cond (in host.name (pluck targets.up "name")) (get outputs.see.raft "index") null}}'
          why: >-
            {{#if (in host.name (pluck targets.silent "name"))}}{{else if (not (empty outputs.see.obstacle.why))}}{{outputs.see.obstacle.why}}{{else if (in host.name (pluck targets.cut "name"))}}cut
            off from {{targets.hub.one.name}}{{else if (in host.name (pluck targets.blank "name"))}}no
            data{{else if (in host.name (pluck targets.moved "name"))}}moved from {{outputs.listed.entry.address}}{{/if}}

  - id: causes
    set:
      two_leaders: >-
        {{#if (gt (len outputs.raft.leaders) 1)}}Both {{join outputs.raft.leaders " and "}} lead and take writes. Decide which
        side keeps its data, and stop Consul on the other.{{/if}}
      silent: >-
        {{#if (not (empty targets.silent))}}{{join targets.silent}} cannot be reached{{#if (not (empty targets.alive))}}, but
        Consul answers on {{join targets.alive}}: repair SSH there.{{else}}. If you can, bring
        {{cond (eq (len targets.silent) 1) "it" "them"}} back: that loses nothing.{{/if}}{{/if}}
      partition: >-
        {{#if (not (empty targets.cut))}}{{join targets.cut}} and {{targets.hub.one.name}} do not reach each other on the port
        of server RPC. Repair the network or the firewall.{{/if}}
      no_forwarding: >-
        {{#if (not (empty targets.estranged))}}Requests to {{join targets.estranged}} do not reach the leader. If this lasts, run
        `consul join {{targets.best.one.outputs.server.serf_address}}` there.{{/if}}
      disk_full: "{{#if (not (empty targets.full))}}The disk for Consul's data is full on {{join targets.full}}. Free some space, but delete nothing in its folder.{{/if}}"
      certificate_expired: "{{#if (not (empty targets.expired))}}A certificate has expired on {{join targets.expired}}. Renew it, and restart Consul there.{{/if}}"
      crash: "{{#if (not (empty targets.crashed))}}Consul ends with an error on {{join targets.crashed}}. Correct what its log names, and start it.{{/if}}"
      not_installed: "{{#if (not (empty targets.absent))}}Consul is not installed on {{join targets.absent}}. Install and configure it, and do not start it.{{/if}}"
      no_answer: >-
        {{#if (not (empty targets.hung))}}Consul runs on {{join targets.hung}} and does not answer. With ACLs, export
        CONSUL_HTTP_TOKEN; else check `http_addr`, or restart it.{{/if}}
      interrupted: >-
        {{#if (not (empty targets.interrupted))}}A recovery left raft/peers.json on {{join targets.interrupted}}, and Consul reads it
        when it starts. Resume or undo that run: `refloat runs`.{{/if}}
      newer_data: >-
        {{#if (not (empty targets.ahead))}}{{join targets.ahead}} may have writes that the cluster lacks, and must not start with them.
        To give them up, run consul/failed-server-rejoin with discard_data=true.{{/if}}
      two_histories: >-
        {{#if (not (empty targets.split))}}{{join targets.split}} and {{targets.best.one.name}} belong to two clusters, as after a
        recovery without a fence. Decide whose data stays, and name the others as `lost` of consul/quorum-loss.{{/if}}
      damaged: >-
        {{#if (not (empty targets.newer_damaged))}}Consul does not start with the data of {{join targets.newer_damaged}}, which is the
        newest. Repair it, or give it up: consul/quorum-loss with discard_data=true.{{/if}}
      address: >-
        {{#if (not (empty targets.unplaced))}}The address of {{join targets.unplaced}} cannot be read while Consul is stopped. Start it
        there, or set `consul_address` in the inventory.{{/if}}
      unlisted: >-
        {{#if (not (empty outputs.unlisted.alive))}}{{join outputs.unlisted.alive}} is in Raft and may still run, but the inventory lacks
        it. Add it to the group of servers.{{/if}}
      unread: >-
        {{#if (and (not (empty targets.unread)) (not outputs.way.elect) (not outputs.way.force) (or (empty targets.led) (empty outputs.raft.servers)))}}The
        Raft log of {{join targets.unread}} cannot be read. Start Consul there; with ACLs, export CONSUL_HTTP_TOKEN and
        CONSUL_RECOVERY_TOKEN.{{/if}}
      no_data: >-
        {{#if (and (empty targets.led) (empty targets.copies) (not (empty targets.up)))}}No reachable server has usable data. Is
        its disk mounted? If the data is gone, restore a backup with consul/snapshot-restore.{{/if}}
      election: >-
        {{#if (and outputs.way.elect (empty targets.sleepers) (empty targets.moved))}}Enough servers run to elect a leader, so an
        election may be under way. If this lasts, read their logs.{{/if}}

  - id: summary
    set:
      text: >-
        {{#if (empty targets.up)}}No server can be reached.{{else if (gt (len outputs.raft.leaders) 1)}}There is more than one
        leader.{{else if outputs.commits.jammed}}There is a leader, but too few voters have disk space: writes fail, or soon
        will.{{else if (not outputs.way.leads)}}No server knows a leader, so Consul takes no writes.{{#if (not (empty targets.copies))}} An
        election needs {{outputs.rest.majority}} {{cond (eq outputs.rest.majority 1) "voter" "voters"}}, and {{len targets.holders}}
        can be reached with {{cond (eq (len targets.holders) 1) "its" "their"}} data.{{/if}}{{else if (empty outputs.raft.servers)}}There
        is a leader.{{else}}There is a leader, and {{outputs.way.votes}} of {{len targets.servers}} servers vote. The cluster
        survives {{cond (lte outputs.way.votes outputs.rest.majority) "no" (sub outputs.way.votes outputs.rest.majority)}}
        {{cond (gt (sub outputs.way.votes outputs.rest.majority) 1) "failures" "failure"}}.{{/if}}

outputs:
  state: cond outputs.way.unsure "unknown" (cond outputs.way.whole "healthy" (cond outputs.way.leads "degraded" "outage"))
  summary: outputs.summary.text
  hosts: pluck targets.servers "outputs.row"
  causes: outputs.causes
  # with a leader
  led: pluck targets.led "name"
  returning: pluck targets.returning "name"
  one_by_one: pluck targets.one_by_one "name"
  useless: pluck targets.useless "name"
  joining: cond outputs.way.leads (pluck targets.joining "name") outputs.empty.list
  removable: pluck targets.removable "name"
  misplaced: and outputs.way.leads (eq (len outputs.raft.servers) 1) (in (first (pluck targets.best "name")) (pluck targets.moved "name"))
  best: pluck targets.best "name"
  leads: outputs.way.leads
  # without one
  to_start: >-
    cond outputs.way.elect
    (union (pluck (cond (empty targets.sleepers) targets.electors targets.sleepers) "name") (pluck targets.newest_too "name")) outputs.empty.list
  stopped: not (empty targets.sleepers)
  force: outputs.way.force
  survivors: pluck targets.survivors "name"
  lost: pluck targets.lost "name"
  unknown_copies: union (pluck targets.silent "name") (pluck targets.damaged "name") outputs.rest.unlisted
  damaged: union (pluck targets.damaged "name") (pluck targets.emptied "name")
  outsider: not (empty targets.outsider)
  # with or without
  gone: minus outputs.rest.unlisted outputs.unlisted.alive
