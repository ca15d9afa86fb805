runbook: etcd/survey
title: Find out what is wrong with an etcd cluster
description: |
  Reads every member once, stopped ones from their disks. `refloat diagnose` shows the result, and the other runbooks of
  this folder take their params from it.
owner: platform-team
risk: read-only
applies_to: { group: etcd }

vars:
  etcd_backup: { type: path, optional: true, description: The newest backup on the controller }

steps:
  - include: etcd/look

  - id: needs
    title: What does each member need?
    pick:
      returning: { from: "sleepers:moved:&able", at_least: 0 }
      waiting: { from: "intact:&able:!led:!sleepers", at_least: 0 }
      crashed: { from: "sleepers:waiting:!barred", where: outputs.see.live.why != "", at_least: 0 }
      voting: { from: "led:&holders", at_least: 0 }
      away: { from: "servers:!voting:!alive:!broken", where: not empty(outputs.listed.entry), at_least: 0 }
      nameless: { from: silent, where: empty(outputs.listed.entry), at_least: 0 }
      corrupt: { from: led, where: '"CORRUPT" in outputs.see.live.alarms', at_least: 0 }
      joiners: { from: "broken:&able", where: outputs.see.disk.free > size("150MiB"), at_least: 0 }

  - id: verdict
    set:
      clear: "{{empty(union(targets.unknown, targets.foreign, targets.barred))}}"
      # a host that cannot be reached may be such a member, at an address that refloat does not know
      gone: "{{outputs.rest.unlisted.minus(outputs.way.strangers) if empty(targets.nameless) else []}}"
      split: >-
        {{outputs.way.enough and not empty(targets.cut) and not targets.full.any(h => h.name in targets.holders)}}
      writes: "{{outputs.way.works and not outputs.way.over_quota and empty(targets.corrupt)}}"
      votes: "{{len(targets.voting) + len(targets.alive)}}"

  - id: table
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: row
        set:
          member: "{{host.name}}"
          reachable: "{{host.name in targets.up}}"
          running: "{{outputs.server.running if host.name in targets.known else null}}"
          voter: "{{null if empty(targets.best) else not (outputs.listed.entry?.learner ?? true)}}"
          leader: "{{outputs.see.live.leads if host.name in targets.known else null}}"
          index: "{{outputs.see.disk.index if host.name in targets.known else null}}"
          why: >-
            {{(outputs.server.problem ?? "") if host.name not in targets.known
            else "its disk is full" if host.name in targets.full
            else "another history" if host.name in targets.foreign
            else "fenced" if outputs.see.disk.state == "fenced"
            else "no data" if outputs.see.disk.state == "blank" and host.name in targets.broken
            else outputs.see.disk.why if not empty(outputs.see.disk.why) and host.name in targets.broken
            else outputs.see.live.why if outputs.see.live.why != ""
            else "removed from the cluster" if host.name in targets.broken
            else concat("cut off from ", targets.hub.one.name) if host.name in targets.cut
            else concat("moved from ", outputs.listed.entry.urls[0]) if host.name in targets.moved
            else ""}}

  - id: causes
    set:
      not_managed: >-
        {{#if not empty(targets.unknown)}}refloat leaves etcd alone on {{targets.unknown}}:
        {{targets.unknown[0].outputs.server.problem}}.{{/if}}
      silent: >-
        {{#if not empty(targets.silent)}}{{targets.silent}} cannot be reached{{#if not empty(targets.alive)}}, but etcd
        answers on {{targets.alive}}: repair SSH there.{{else}}. If you can, bring
        {{"it" if len(targets.silent) == 1 else "them"}} back: that loses nothing.{{#if outputs.way.works}} Take one
        that is gone for good out of the inventory, and diagnose again.{{/if}}{{/if}}{{/if}}
      partition: >-
        {{#if not empty(targets.cut)}}{{targets.cut}} and {{targets.hub}} do not reach each other at their peer URLs.
        Repair the network or the firewall, or the addresses in etcd's settings.{{/if}}
      disk_full: >-
        {{#if not empty(targets.full) or len(targets.joiners) < len(targets.broken.minus(targets.cut))}}The disk for
        etcd's data is full on {{join(union(targets.full, targets.broken.minus(targets.cut).minus(targets.joiners)))}}.
        Free some space, but delete nothing in the folder `member`.{{/if}}
      certificate: >-
        {{#if not empty(targets.barred)}}A certificate does not work on {{targets.barred}}. Renew it, or set
        `client_url`, `etcd_ca`, `etcd_cert` or `etcd_key` in the inventory.{{/if}}
      login: >-
        {{#if not empty(targets.locked)}}Authentication is on. For a recovery, export the password of {{params.user}} as
        ETCDCTL_PASSWORD.{{/if}}
      crash: >-
        {{#if not empty(targets.crashed)}}etcd has ended with an error on {{targets.crashed}}. Correct what its log
        names.{{/if}}
      two_histories: >-
        {{#if not empty(targets.foreign)}}{{targets.foreign}} and {{targets.best}} have different histories, and each
        may have writes that the other lacks. Finish any open duty. Otherwise decide whose data stays, and run
        etcd/replace-member if that one has a leader, or else etcd/quorum-loss-restore, with `-p history=HOST -p
        discard_data=true`.{{/if}}
      corrupt: >-
        {{#if not empty(targets.corrupt)}}etcd has raised the alarm CORRUPT. Replace the member that `etcdctl alarm
        list` names, with etcd/replace-member and `discard_data=true`, and run `etcdctl alarm disarm`.{{/if}}
      unlisted: >-
        {{#if not empty(outputs.way.strangers)}}The member at {{join(outputs.way.strangers.map(m => m.urls[0]))}} may
        run, but the inventory lacks it. Add it to the group.{{/if}}
      no_data: >-
        {{#if empty(targets.copies) and not empty(targets.known)}}No member that can be reached has usable data. Is its
        disk mounted? If the data is gone, restore a backup with etcd/backup-restore.{{/if}}
      election: >-
        {{#if not empty(targets.waiting) and (outputs.way.works or not empty(targets.winners))
        and empty(targets.returning)}}etcd runs on {{targets.waiting}} and does not serve yet. If this lasts, read its
        log, and check `client_url`.{{/if}}

  - id: summary
    set:
      text: >-
        {{#if empty(targets.up)}}No member can be reached.{{else if not empty(targets.unknown)}}Not all members can be
        read.{{else if not outputs.way.works}}No member has a leader, so etcd takes no writes.{{#if
        not empty(targets.best)}} An election needs {{outputs.rest.majority}} of the voters, and
        {{len(targets.holders)}} can be reached with data.{{/if}}{{else if outputs.way.over_quota}}The database has
        reached its quota, so etcd takes no writes.{{else if not outputs.verdict.writes}}An alarm keeps etcd from taking
        writes.{{else}}There is a leader, and {{outputs.verdict.votes}} of {{len(targets.servers)}} members
        vote.{{/if}}

outputs:
  state: >-
    "unknown" if empty(targets.up) or not empty(targets.unknown)
    or (not outputs.way.works and targets.barred.any(h => not h.outputs.see.live.expired))
    else "outage" if not outputs.verdict.writes
    else "healthy" if len(targets.voting) == len(targets.servers) and outputs.verdict.clear
    and len(targets.led.filter(h => h.outputs.see.live.leads)) <= 1 and empty(union(targets.moved, targets.full))
    and empty(outputs.rest.unlisted)
    else "degraded"
  summary: outputs.summary.text
  hosts: targets.servers.map(h => h.outputs.row)
  causes: outputs.causes
  over_quota: outputs.verdict.clear and outputs.way.over_quota
  returning: >-
    targets.returning.map(h => h.name)
    if outputs.verdict.clear and (outputs.way.works or not empty(targets.winners)) else []
  learners: targets.learners.filter(h => h.name in targets.led).map(h => h.name) if outputs.verdict.clear else []
  replace: >-
    targets.joiners.map(h => h.name)
    if outputs.verdict.clear and outputs.way.works and empty(targets.away)
    and len(outputs.verdict.gone) == len(outputs.rest.unlisted) else []
  gone: outputs.verdict.gone.map(m => m.id) if outputs.verdict.clear and outputs.way.works else []
  force: >-
    outputs.verdict.clear and not outputs.way.works and empty(targets.winners)
    and (not outputs.way.enough or outputs.verdict.split)
    and not empty(targets.best) and not empty(targets.able)
    and empty(targets.alive) and empty(outputs.way.strangers)
  split: outputs.verdict.split
  no_data: outputs.verdict.clear and empty(targets.copies) and not empty(targets.able)
  backup: first(targets.servers.map(h => h.vars.etcd_backup))
  best: targets.best.map(h => h.name)
  able: targets.able.map(h => h.name)
  lost: null if len(targets.able) == len(targets.known) else targets.known.minus(targets.able).map(h => h.name)
  silent: targets.silent.map(h => h.name)
  doubtful: targets.doubtful.map(h => h.name)
