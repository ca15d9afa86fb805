part: nomad/causes
description: The sentences of nomad/survey.

steps:
  - id: causes
    set:
      two_leaders: >-
        {{#if len(outputs.raft.leaders) > 1}}Both {{outputs.raft.leaders.join(" and ")}} lead and take writes. Decide
        which side keeps its data, and stop Nomad on the other.{{/if}}
      silent: >-
        {{#if not empty(targets.silent)}}{{join(targets.silent)}} cannot be reached{{#if not empty(targets.alive)}}, but
        Nomad answers on {{join(targets.alive)}}: repair SSH there.{{else}}. If you can, bring
        {{"it" if len(targets.silent) == 1 else "them"}} back: that loses nothing.{{/if}}{{/if}}
      partition: >-
        {{#if not empty(targets.cut)}}{{join(targets.cut)}} and {{targets.hub.one.name}} do not reach each other on the
        RPC port. Repair the network or the firewall.{{/if}}
      disk_full: >-
        {{#if not empty(targets.full)}}The disk for Nomad's data is full on {{join(targets.full)}}. Free some space, but
        delete nothing in its folder.{{/if}}
      not_mounted: >-
        {{#if not empty(targets.unmounted)}}The volume for Nomad's data is not mounted on {{join(targets.unmounted)}}.
        Stop Nomad there, and mount it.{{/if}}
      certificate_expired: >-
        {{#if not empty(targets.expired)}}A certificate has expired on {{join(targets.expired)}}. Renew it, and restart
        Nomad there.{{/if}}
      crash: >-
        {{#if not empty(targets.crashed)}}Nomad ends with an error on {{join(targets.crashed)}}. Correct what its log
        names, and start it.{{/if}}
      not_installed: >-
        {{#if not empty(targets.absent)}}No service runs a Nomad server on {{join(targets.absent)}}. Install and
        configure one, or set `nomad_service` in the inventory.{{/if}}
      in_charge: >-
        {{#if not empty(targets.foreign)}}Nomad runs under {{targets.foreign[0].outputs.server.in_charge ?? ""}} on
        {{join(targets.foreign)}}. The recoveries need a service of systemd or runit.{{/if}}
      no_answer: >-
        {{#if not empty(targets.hung)}}Nomad runs on {{join(targets.hung)}} and does not answer. If this lasts, check
        `nomad_addr` and its certificates, or restart it.{{/if}}
      token: >-
        {{#if not empty(targets.denied) and not empty(params.token)}}Nomad refuses NOMAD_TOKEN. Export a management
        token. If all servers have lost their data, the tokens are gone too: bootstrap ACLs, and restore a
        snapshot.{{else if empty(params.token) and targets.up.any(h => h.outputs.server.acls)}}ACLs are on. Export a
        management token as NOMAD_TOKEN.{{/if}}
      interrupted: >-
        {{#if not empty(targets.interrupted)}}A recovery left raft/peers.json on {{join(targets.interrupted)}}, and
        Nomad reads it when it starts. Resume or undo that run: `refloat runs`.{{/if}}
      bootstraps: >-
        {{#if not empty(targets.founders)}}{{join(targets.founders)}} has no usable data and `bootstrap_expect = 1`, so
        it would start a cluster of its own. Change that setting.{{/if}}
      newer_data: >-
        {{#if not empty(targets.ahead)}}{{join(targets.ahead)}} may have writes that the cluster lacks, and must not
        start with them. To give them up, run nomad/rejoin with discard_data=true.{{/if}}
      two_histories: >-
        {{#if not empty(targets.split)}}{{join(targets.split)}} and {{targets.best.one.name}} belong to two clusters, as
        after a recovery without a fence. Decide whose data stays, and name the others as `lost` of
        nomad/quorum-loss.{{/if}}
      damaged: >-
        {{#if not empty(targets.newer_damaged)}}Nomad does not start with the data of {{join(targets.newer_damaged)}},
        which is the newest. Repair it, or give it up: nomad/quorum-loss with discard_data=true.{{/if}}
      address: >-
        {{#if not empty(targets.unplaced)}}The settings of {{join(targets.unplaced)}} do not give its address. Set
        `nomad_address` in the inventory.{{else if not empty(targets.wedged) and not outputs.found.misplaced}}Raft has
        the leader at an old address. Nomad corrects that once it has three servers.{{/if}}
      unlisted: >-
        {{#if not empty(outputs.found.running)}}{{join(outputs.found.running)}} is in Raft and may still run, but the
        inventory lacks it. Add it to the group of servers.{{/if}}
      unread: >-
        {{#if not empty(targets.unread) and empty(targets.following) and not outputs.way.elect}}The Raft log of
        {{join(targets.unread)}} cannot be read, and may be the newest. Start Nomad there.{{/if}}
      no_data: >-
        {{#if empty(targets.following) and empty(targets.copies) and not empty(targets.up)}}No reachable server has
        usable data. Is its disk mounted, or has a recovery moved it to server/raft.fenced-RUN? If it is gone, start an
        empty cluster and restore a backup with `nomad operator snapshot restore`.{{/if}}
      election: >-
        {{#if outputs.way.elect and empty(targets.sleepers)}}Enough servers run to elect a leader, so an election may be
        under way. If this lasts, read their logs.{{/if}}

  - id: summary
    set:
      text: >-
        {{#if empty(targets.up)}}No server can be reached.{{else if len(outputs.raft.leaders) > 1}}There is more than
        one leader.{{else if empty(targets.following)}}No server knows a leader, so Nomad takes no
        writes.{{#if not empty(outputs.raft.voters)}} An election needs {{outputs.rest.majority}} of
        {{len(outputs.raft.voters)}} voters; {{len(targets.holders)}} can be reached with the data and the address that
        Raft expects.{{/if}}{{else if not outputs.commits.leads}}There is a leader, but too few voters have disk space:
        writes fail, or soon will.{{else if empty(outputs.raft.servers)}}There is a leader.{{else}}There is a leader,
        and {{outputs.found.votes}} of {{len(targets.servers)}} servers vote and serve clients.{{/if}}
