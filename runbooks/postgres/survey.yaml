runbook: postgres/survey
title: Find out what is wrong with a primary and its standbys
description: |
  Reads every server once, stopped ones from their disks, and sorts them by what they need. `refloat diagnose` shows the
  result, and the other runbooks of this folder take their params from it.
owner: dba
risk: read-only
applies_to: { group: postgres }
include: postgres/cluster
targets: { sources: postgres }

steps:
  - include: postgres/read
  - include: postgres/compare
  - include: postgres/stopped

  - id: ailing
    pick:
      live: { from: head, where: outputs.server.answers, at_least: 0 }
      full: { from: installed, where: outputs.server.disk_full, at_least: 0 }
      mute: { from: installed, where: outputs.server.running and not outputs.server.answers, at_least: 0 }
      absent: { from: "up:!managed:!unread:!installed", at_least: 0 }
      diskless: { from: damaged, where: outputs.server.unmounted != "", at_least: 0 }
      paused: { from: standbys, where: outputs.server.paused, at_least: 0 }
      crashed: { from: "resting:sleepers:!full", where: outputs.server.crashed, at_least: 0 }
      out: { from: "installed:!head:!following:!holding:!foreign", where: not empty(targets.live), at_least: 0 }

  - id: route
    title: Do the servers that do not follow get to the primary?
    hosts: out
    env:
      PRIMARY: '{{targets.head.one.vars.pg_address ?? outputs.head.server.addresses.join(" ")}}'
      PRIMARY_PORT: "{{outputs.head.server.port}}"
      REPL_USER: "{{vars.repl_user ?? outputs.head.server.repl_user}}"
    gather:
      it: { command: { script: postgres.sh, args: [ route ] }, parse: json, timeout: 1m }

  - id: needs
    pick:
      cut: { from: out, where: not outputs.route.it.reaches, at_least: 0 }
      locked_out:              # one without a primary_conninfo gets another's
        from: "out:!cut"
        where: [ outputs.route.it?.refusal != null, outputs.server.standby_name != "" ]
        at_least: 0
      returning: { from: "out:!cut:!locked_out:!full:!sleepers:!writers:!paused:!diskless", at_least: 0 }
      to_point: { from: "returning:&others:!diverged:!outrun:!mute", at_least: 0 }
      to_rebuild: { from: "blank:damaged:diverged:outrun:&returning", at_least: 0 }
      failed:                  # the server that was the primary, as far as the others tell
        from: postgres
        highest:
          - 1 if host.name in targets.head and empty(targets.ahead) else 0
          - 0 if host.name in targets.standbys else 1
          - 1 if targets.newest.any(h => h.outputs.server.upstream.any(a => a in outputs.server.addresses)) else 0
          - 1 if host.name in targets.silent else 0

  - id: way
    title: Choose the way on
    set:
      may_act: >-
        {{empty(targets.managed) and empty(targets.unread) and not targets.copies.any(h => h.outputs.server.denied)}}
      sound: >-                # the primary is the true one, and can work
        {{not empty(targets.head) and empty(targets.ahead) and len(targets.writers) < 2
        and not targets.head.any(h => h.outputs.server.disk_full)
        and (empty(targets.resting) or empty(targets.fed))}}
      released: "{{targets.live.any(h => h.outputs.server.released)}}"
      jammed: >-
        {{targets.live.any(h => h.outputs.server.commits_wait
        or outputs.sync.short and not (h.outputs.server.released or h.outputs.server.local_commits))}}
      read_only: "{{targets.live.any(h => h.outputs.server.read_only)}}"
      fails_over: >-
        {{empty(targets.writers) and empty(targets.fed) and targets.newest.any(h => not h.outputs.server.disk_full)
        and empty(targets.newer) and not targets.foreign.any(h => h.outputs.server.running)
        and (empty(targets.head) or not empty(targets.ahead) or targets.head.any(h => h.outputs.server.crashed))
        and not targets.head.any(h => h.outputs.server.disk_full)}}

  - id: verdict
    set:
      mends: "{{outputs.way.may_act and outputs.way.sound}}"
      writes: "{{not empty(targets.live) and not outputs.way.jammed and not outputs.way.read_only}}"
      whole: >-
        {{len(targets.following) + 1 == len(targets.up) and empty(union(targets.silent, targets.full, targets.paused))
        and not outputs.way.released and not outputs.sync.short}}
      unsure: >-
        {{empty(targets.installed) or not outputs.way.may_act or empty(targets.writers) and not empty(targets.fed)}}

  - id: table
    hosts: postgres
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: row
        set:
          server: "{{host.name}}"
          reachable: "{{host.name in targets.up}}"
          running: "{{outputs.server.running if host.name in targets.installed else null}}"
          role: "{{outputs.server.role if host.name in targets.installed else null}}"
          follows: "{{host.name in targets.following if host.name in targets.standbys else null}}"
          timeline: "{{outputs.server.timeline if host.name in targets.intact else null}}"
          position: "{{outputs.server.last_record if host.name in targets.intact else null}}"
          why: '{{"" if host.name in targets.following else outputs.server.why}}'

  - id: causes
    set:
      managed: >-
        {{#if not empty(targets.managed)}}{{targets.managed[0].outputs.server.manager}} is in charge of PostgreSQL on
        {{targets.managed}}. Recover with it.{{/if}}
      unread: '{{targets.unread.map(h => concat(h.name, ": ", h.outputs.server.problem, ".")).join(" ")}}'
      two_primaries: >-
        {{#if len(targets.writers) > 1}}{{targets.writers}} all run as primaries, and {{targets.head}} is the newest.
        Finish the open duty, or run postgres/rejoin with discard_data=true for each that must give way.{{/if}}
      newer_data: >-
        {{#if not empty(targets.ahead) and len(targets.writers) == 1}}{{targets.ahead}} may have newer data than the
        primary. To keep it, stop {{targets.head}} and diagnose again. To give it up, run postgres/rejoin with
        discard_data=true.{{/if}}
      silent: >-
        {{#if not empty(targets.silent)}}{{targets.silent}} cannot be reached. If you can, bring
        {{"it" if len(targets.silent) == 1 else "them"}} back: that loses nothing.{{/if}}
      unlisted: >-
        {{#if empty(targets.writers) and not empty(targets.fed)}}The server that {{targets.fed}} streams from answers,
        but refloat cannot ask it. Repair SSH there, or add it to the group postgres.{{/if}}
      partition: >-
        {{#if not empty(targets.cut)}}{{targets.cut}} cannot connect to {{targets.head}}. Repair the network, the
        firewall or listen_addresses.{{/if}}
      login: >-
        {{#if not empty(targets.locked_out)}}The primary does not let {{targets.locked_out}} replicate:
        {{targets.locked_out[0].outputs.route.it.refusal}}{{/if}}
      disk_full: >-
        {{#if not empty(targets.full)}}The disk for the data is full on {{targets.full}}. Free some space, but delete
        nothing in pg_wal.{{/if}}
      unmounted: >-
        {{#if not empty(targets.diskless)}}{{targets.diskless[0].outputs.server.unmounted}} is not mounted on
        {{targets.diskless}}. Mount it: that loses nothing.{{/if}}
      no_answer: >-
        {{#if not empty(targets.mute)}}PostgreSQL runs on {{targets.mute}}, and does not answer its own user. It may
        still be starting; otherwise read its log.{{/if}}
      crash: >-
        {{#if not empty(targets.crashed)}}The last start failed on {{targets.crashed}}. Correct what its log names, or
        give its data up: a standby's by postgres/rejoin with new_copy=true, the primary's by postgres/failover with
        discard_data=true.{{/if}}
      not_installed: >-
        {{#if not empty(targets.absent)}}{{targets.absent}} has no cluster in /etc/postgresql. Make one with
        pg_createcluster, or set pg_service if it has another unit.{{/if}}
      other_cluster: >-
        {{#if not empty(targets.foreign)}}{{targets.foreign}} has another cluster than {{targets.copies}}. Name the
        right one with -p cluster. If it was installed anew, stop it, and run postgres/rejoin with
        discard_data=true.{{/if}}
      more_clusters: >-
        {{#if targets.head.any(h => not empty(h.outputs.server.other_units))}}This is only about
        {{outputs.head.server.unit}}. For {{join(outputs.head.server.other_units)}}, add -p cluster.{{/if}}
      no_data: >-
        {{#if empty(targets.copies) and not empty(targets.installed)}}No reachable server has usable data. Is its disk
        mounted? If the data is gone, restore a backup.{{/if}}
      commits_wait: >-
        {{#if outputs.way.jammed and not outputs.sync.short}}Commits wait, although enough standbys stream. The primary
        turns to the next one after wal_sender_timeout.{{/if}}
      released: >-
        {{#if outputs.way.released and outputs.sync.short}}Commits do not wait for a standby until
        {{outputs.head.server.needed}} of {{join(outputs.head.server.sync_names)}} stream again.{{/if}}
      delayed: >-
        {{#if not empty(targets.holding)}}{{targets.holding}} receives no WAL until it has applied what it holds back.
        That takes at most its recovery_min_apply_delay.{{/if}}
      read_only: "{{#if outputs.way.read_only}}default_transaction_read_only is on at {{targets.head}}.{{/if}}"
      paused: >-
        {{#if not empty(targets.paused)}}Replay is paused on {{targets.paused}}. pg_wal_replay_resume() lets it go
        on.{{/if}}
      idle_slot: >-
        {{#if outputs.verdict.whole and targets.live.any(h => not empty(h.outputs.server.idle_slots
        .minus(targets.standbys.map(s => s.outputs.server.slot))))}}No standby uses
        {{join(outputs.head.server.idle_slots.minus(targets.standbys.map(s => s.outputs.server.slot)))}} on
        {{targets.head}}. Such a slot keeps WAL until the disk is full: drop it if nothing else needs it.{{/if}}

  - id: summary
    set:
      text: >-
        {{#if empty(targets.up)}}No server can be reached.{{else if outputs.verdict.unsure}}refloat cannot ask all that
        it must know.{{else if len(targets.writers) > 1}}There is more than one primary.{{else
        if not empty(targets.resting)}}The primary {{targets.head}} is stopped.{{else if empty(targets.head)}}No server
        that can be reached is a primary.{{else if empty(targets.live)}}The primary {{targets.head}} does not
        answer.{{else if outputs.way.jammed}}Commits on {{targets.head}} wait for a synchronous
        standby.{{else}}{{targets.head}} is the primary. Standbys that follow it: {{len(targets.following)}} of
        {{len(targets.up) + len(targets.silent) - 1}}.{{/if}}

outputs:
  state: >-
    "unknown" if outputs.verdict.unsure
    else "outage" if not outputs.verdict.writes or len(targets.writers) > 1
    else "healthy" if outputs.verdict.whole
    else "degraded"
  summary: outputs.summary.text
  hosts: union(targets.up, targets.silent).map(h => h.outputs.row)
  causes: outputs.causes
  primary: first(targets.head.map(h => h.name))
  to_start: union(targets.resting, targets.sleepers).map(h => h.name) if outputs.verdict.mends else []
  to_point: first(targets.to_point.map(h => h.name)) if outputs.verdict.mends else null
  to_rebuild: first(targets.to_rebuild.map(h => h.name)) if outputs.verdict.mends else null
  own_writes: first(targets.to_rebuild.map(h => h.name in targets.own_writes)) ?? false
  release_commits: outputs.verdict.mends and outputs.way.jammed and outputs.sync.short
  require_standbys: outputs.verdict.mends and outputs.way.released and not outputs.sync.short
  promote: first(targets.newest.map(h => h.name)) if outputs.way.may_act and outputs.way.fails_over else null
  failed: targets.failed.one.name
  discard: not empty(targets.damaged)
