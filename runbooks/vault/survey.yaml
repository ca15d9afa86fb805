runbook: vault/survey
title: Find out what is wrong with a Vault cluster
description: |
  Reads every server once, sealed and stopped ones from their disks, and sorts them by what they need. It needs no
  token. `refloat diagnose` shows the result, and the other runbooks of this folder take their params from it.
owner: platform-team
risk: read-only
applies_to: { group: vault_servers }
include: vault/access

steps:
  - id: server
    title: Read the settings of the servers
    hosts: servers
    use: { runbook: vault/server, params: { table: false } }

  - include: vault/look

  - id: follows
    title: Has each standby got what the active server had, and do its requests get there?
    hosts: "in_place:&unsealed:!actives:!cut"
    when: outputs.raft.leads
    on_failure: continue
    gather:
      committed: { http: { api: vault, path: /v1/sys/leader }, parse: json, value: result.body?.raft_committed_index }
      status: { http: { api: vault, path: /v1/sys/health }, value: result.status }

  - id: serves
    title: Does the active server take requests?
    why: With a blocked audit device it fails them all, and still calls itself healthy.
    hosts: "actives:&best"
    on_failure: continue
    gather:
      status:
        http: { api: vault, path: /v1/sys/internal/ui/mounts, headers: { X-Vault-Token: "{{null}}" } }
        value: result.status
        timeout: 20s

  - id: strangers
    title: Do the servers answer that the inventory lacks?
    hosts: best
    when: not empty(outputs.quorum.unlisted)
    gather:
      ports:
        command: { script: reach.sh, args: [ "2", '{{outputs.quorum.unlisted.map(s => s.address).join(" ")}}' ] }
        parse: json
        timeout: 30s

  - id: unlisted
    set:
      alive: "{{first(targets.best.map(h => h.outputs.strangers.ports))?.not_down ?? []}}"

  - id: needs
    title: What does each server need?
    pick:
      unfit:
        from: up
        where: >-
          not empty(outputs.server.foreign) or (outputs.server.storage ?? "raft") != "raft"
          or outputs.server.status?.migration == true
        at_least: 0
      expired: { from: up, where: outputs.own.cause == "certificate_expired", at_least: 0 }
      failing:
        from: "actives:&best"
        where: outcomes.serves == "failed" or outputs.serves.status >= 500
        at_least: 0
      lagging:
        from: "in_place:&unsealed:!actives:!cut"
        where:
          - outputs.raft.leads
          - >-
            outcomes.follows == "failed" or host.name not in targets.voters or outputs.follows.status not in [429, 473]
            or (outputs.follows.committed ?? -1) < (targets.actives[0].outputs.server.committed ?? 0)
        at_least: 0
      # with an active server
      outside:
        from: "able:!sealless:!cut:!in_place:!unread:!ahead:!actives"
        where: outputs.quorum.commits
        at_least: 0
      last:                    # the active server has moved, and the others can take over
        from: "actives:&moved:&able:!sealless"
        where: [ outputs.raft.leads, empty(targets.outside), len(targets.working) >= outputs.quorum.majority ]
        at_least: 0
      # without one
      agreeing:                # with the newest copy, at their old addresses
        from: "copies:&members:&able:!sealless:!stale:!moved"
        where:
          - same_set(outputs.own.servers.map(s => s.address), outputs.raft.servers.map(s => s.address))
          - outputs.server.rpc_address not in targets.best.one.outputs.see.ports.silent
        at_least: 0
      survivors:               # of two, the one with the newest data wins the election; of more, that is not certain
        from: copies
        where: >-
          host.name in targets.best
          or (host.name in targets.agreeing and targets.best.one.name in targets.agreeing
          and len(targets.agreeing) <= 2)
        at_least: 0
      ready: { from: "best:&able:!sealless", at_least: 0 }
      lost: { from: "servers:!survivors", at_least: 0 }

  - id: way
    title: Choose the way on
    set:
      force: >-
        {{empty(targets.actives) and not empty(targets.ready) and not empty(outputs.raft.voters)
        and len(targets.holders) < outputs.quorum.majority and not outputs.quorum.misplaced
        and empty(targets.alive) and empty(outputs.unlisted.alive) and empty(targets.unread) and empty(targets.hung)}}
      whole: >-
        {{outputs.raft.leads and len(targets.working) == len(targets.servers) and empty(outputs.quorum.unlisted)
        and empty(targets.lagging) and empty(targets.sealless) and empty(targets.expired)}}
      unsure: >-
        {{empty(targets.up) or not empty(targets.unfit)
        or (not empty(targets.actives) and empty(outputs.raft.servers))
        or (empty(targets.actives) and not empty(targets.alive) and empty(targets.sleepers))}}
      spare: "{{len(targets.working) - outputs.quorum.majority}}"

  - id: table
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    sudo: false
    steps:
      - id: row
        set:
          server: "{{host.name}}"
          reachable: "{{host.name in targets.up}}"
          running: "{{outputs.server.running if host.name in targets.up else null}}"
          sealed: "{{outputs.server.status?.sealed}}"
          voter: "{{null if empty(outputs.raft.servers) else host.name in targets.voters}}"
          active: "{{outputs.server.active if host.name in targets.up else null}}"
          index: "{{outputs.server.raft?.index}}"
          why: >-
            {{"" if host.name in targets.silent
            else outputs.see.obstacle.why if not empty(outputs.see.obstacle.why)
            else concat("cut off from ", targets.hub.one.name) if host.name in targets.cut
            else "no data" if host.name in targets.blank
            else "the cluster has gone on without it" if host.name in targets.stale
            else concat("moved from ", outputs.listed.entry.address) if host.name in targets.moved
            else "a peers.json waits to be read" if host.name in targets.pending else ""}}

  - id: causes
    set:
      unsupported: >-
        {{#if not empty(targets.unfit)}}On {{join(targets.unfit)}}, {{"a seal migration is under way"
        if targets.unfit[0].outputs.server.status?.migration == true
        else "Vault does not use Raft storage" if empty(targets.unfit[0].outputs.server.foreign)
        else concat(targets.unfit[0].outputs.server.foreign, " is in charge of Vault")}}. These runbooks do not recover
        that.{{/if}}
      two_leaders: >-
        {{#if len(targets.actives) > 1 or not empty(targets.rivals)}}There are two clusters, and
        {{join(targets.actives)}} can take writes. Finish the open duties at once; without any, decide whose data stays,
        and stop Vault on the other side.{{/if}}
      stale: >-
        {{#if not empty(targets.stale)}}The cluster has gone on without {{join(targets.stale)}}. Do not unseal Vault
        there.{{/if}}
      silent: >-
        {{#if not empty(targets.silent)}}{{join(targets.silent)}} cannot be reached{{#if not empty(targets.alive)}}, but
        Vault answers on {{join(targets.alive)}}: repair SSH there.{{else}}. If you can, bring
        {{"it" if len(targets.silent) == 1 else "them"}} back: that loses nothing.{{/if}}{{/if}}
      partition: >-
        {{#if not empty(targets.cut)}}{{join(targets.cut)}} and {{targets.hub.one.name}} do not reach each other on the
        cluster port. Repair the network or the firewall: that loses nothing.{{/if}}
      disk_full: >-
        {{#if not empty(targets.full)}}The disk for Vault's data is full on {{join(targets.full)}}. Free some space, but
        delete nothing in its folder.{{/if}}
      seal: >-
        {{#if not empty(targets.sealless)}}For {{join(targets.sealless)}},
        {{unique(targets.sealless.map(h => h.outputs.server.seal_trouble)).join("; ")}}. Repair that, and do not restart
        Vault until then.{{/if}}
      requests_fail: >-
        {{#if not empty(targets.failing)}}{{join(targets.failing)}} is active, but fails requests. Its log says why:
        often an audit device cannot write.{{/if}}
      not_mounted: >-
        {{#if not empty(targets.unmounted)}}The volume for Vault's data is not mounted on {{join(targets.unmounted)}}.
        Stop Vault there and mount it, or take it out of fstab if it is gone.{{/if}}
      certificate_expired: >-
        {{#if not empty(targets.expired)}}The certificate has expired on {{join(targets.expired)}}. Renew it, and reload
        Vault there.{{/if}}
      crash: >-
        {{#if not empty(targets.crashed)}}Vault ends with an error on {{join(targets.crashed)}}. Correct what its log
        names, and start it.{{/if}}
      not_installed: >-
        {{#if not empty(targets.absent)}}No service runs Vault on {{join(targets.absent)}}. Install and configure it, or
        set `vault_service` in the inventory.{{/if}}
      no_answer: >-
        {{#if not empty(targets.hung)}}Vault runs on {{join(targets.hung)}} and does not answer. Check what
        `refloat run vault/server` finds, or restart it.{{/if}}
      unread: >-
        {{#if len(targets.unread) > len(targets.unmounted)}}The Raft data or node ID of {{join(targets.unread)}} cannot
        be read. Check what `refloat run vault/server` finds; to give it up, run vault/rejoin or vault/quorum-loss with
        discard_data=true.{{/if}}
      newer_data: >-
        {{#if outputs.raft.leads and not empty(targets.ahead)}}{{join(targets.ahead)}} may have writes that the cluster
        lacks. To give them up, run vault/rejoin with discard_data=true.{{/if}}
      moved: >-
        {{#if targets.moved.any(h => h.outputs.server.active) and empty(targets.last) and empty(targets.outside)
        and not outputs.quorum.misplaced}}Raft has the active server at an old address. It can join again once the
        others are a majority.{{/if}}
      unlisted: >-
        {{#if not empty(outputs.unlisted.alive)}}{{join(outputs.unlisted.alive)}} is in Raft and may still run, but the
        inventory lacks it. Add it to the group of servers.{{/if}}
      no_data: >-
        {{#if empty(targets.copies) and not empty(targets.up) and empty(targets.unfit)}}No reachable server has usable
        data. Is its disk mounted, or was it moved aside in the data folder? If it is gone, initialize Vault and run
        `vault operator raft snapshot restore -force`.{{/if}}
      catching_up: >-
        {{#if not empty(targets.lagging)}}{{join(targets.lagging)}} does not follow the active server or vote yet. If
        this lasts, read its log.{{/if}}
      election: >-
        {{#if empty(targets.actives) and outputs.quorum.possible and empty(targets.sleepers)}}Enough servers are
        unsealed to elect a leader, so an election may be under way. If this lasts, read their logs.{{/if}}

  - id: summary
    set:
      text: >-
        {{#if empty(targets.up)}}No server can be reached.{{else if not empty(targets.unfit)}}refloat cannot survey this
        setup.{{else if not empty(targets.failing)}}A server is active, but clients get errors.{{else if
        outputs.raft.leads}}{{join(targets.actives)}} is active, and {{len(targets.working)}} of
        {{len(targets.servers)}} servers work and vote. {{#if not outputs.quorum.commits}}That is too few: writes fail,
        or soon will.{{else}}The cluster survives {{"no" if outputs.way.spare < 1 else outputs.way.spare}} {{"failures"
        if outputs.way.spare > 1 else "failure"}}.{{/if}}{{else if not empty(targets.actives)}}The servers belong to two
        clusters.{{else}}No server is active, so Vault serves nothing. An election needs {{outputs.quorum.majority}}
        unsealed {{"voter" if outputs.quorum.majority == 1 else "voters"}}; of {{len(targets.holders)}} with data and in
        place, {{len(targets.working)}} can vote now.{{/if}}

outputs:
  state: >-
    "unknown" if outputs.way.unsure
    else "outage" if not empty(targets.failing)
    else "healthy" if outputs.way.whole
    else "degraded" if outputs.quorum.commits
    else "outage"
  summary: outputs.summary.text
  hosts: targets.servers.map(h => h.outputs.row)
  causes: outputs.causes
  leads: outputs.quorum.commits
  to_unseal: targets.sleepers.map(h => h.name) if outputs.quorum.possible else []
  misplaced: outputs.quorum.misplaced and not empty(targets.ready) and empty(targets.rivals)
  gone: outputs.quorum.unlisted.filter(s => s.address not in outputs.unlisted.alive)
  # with an active server
  to_rejoin: union(targets.outside, targets.last).map(h => h.name)
  outsiders: targets.outside.filter(h => h.name not in targets.members and h.name not in targets.blank).map(h => h.name)
  # without one
  force: outputs.way.force
  survivors: targets.survivors.map(h => h.name)
  lost: targets.lost.map(h => h.name)
  missing: >-
    union(union(targets.silent, targets.cut, targets.damaged).map(h => h.name)
    .minus(targets.survivors.map(h => h.name)), outputs.quorum.unlisted.map(s => s.address))
  damaged: targets.damaged.map(h => h.name)
  outsider: not targets.best.all(h => h.name in targets.members)
