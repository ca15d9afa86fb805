runbook: vault/unseal
title: Start and unseal Vault servers
description: |
  Starts the members of the cluster that are stopped, and unseals them and those that are sealed. Each key is typed once
  for all servers. A server that the cluster has gone on without stays sealed: with others, it could form a second one.
owner: platform-team
risk: reversible
applies_to: { group: vault_servers }

params:
  only: { type: hosts, of: vault_servers, optional: true, description: The servers to unseal; by default all }

diagnose:
  survey: vault/survey
  rank: start
  when: not empty(found.to_unseal)
  params: { only: "{{found.to_unseal}}" }
  does: Start and unseal {{join(found.to_unseal)}}

steps:
  - include: vault/recovery
  - include: vault/look

  - id: choose
    pick:
      closed: { from: "up:!unsealed", where: empty(targets.only) or host.name in targets.only, at_least: 0 }
      waking: { from: "closed:&sleepers", at_least: 0 }
      left: { from: "closed:!waking", at_least: 0 }
      unseen: { from: "silent:unread:damaged:&members", at_least: 0 }

  - id: sealed
    title: Is a server stopped or sealed?
    symptom: { that: not empty(targets.closed), message: no reachable server is stopped or sealed }

  - id: safe
    title: Do they belong to the cluster, and can it work?
    when: not empty(targets.closed)
    require:
      - every:                 # those that were named, or all if nothing else is left
          hosts: "left:&stale"
          that: empty(targets.only) and not empty(targets.waking)
        message: >-
          the cluster has gone on without {{join(targets.stale)}}. Unsealed, they could elect a leader of their own and
          overwrite its data. Finish the open duties, and add them again with vault/rejoin
      - every: { hosts: "left:&sealless", that: empty(targets.only) and not empty(targets.waking) }
        message: >-
          {{unique(targets.sealless.map(h => h.outputs.server.seal_trouble)).join("; ")}}. Repair that first
      - every: { hosts: left, that: empty(targets.only) and not empty(targets.waking) }
        message: >-
          unsealing does not help {{join(targets.left)}}, which lacks its data, its place in the cluster, or something
          else; `refloat diagnose` says what
      - that: empty(targets.rivals)
        message: >-
          {{join(targets.rivals)}} is active with old data, and would overwrite that of the others; stop Vault there
      - that: >-
          outputs.raft.leads
          or len(targets.electors.filter(h => h.name in targets.waking or h.name in targets.unsealed))
          + len(targets.alive) >= outputs.quorum.majority
        message: >-
          an election needs {{outputs.quorum.majority}} voters, and these are too few. Bring others back, or run
          `refloat diagnose` for the params of vault/quorum-loss

  - id: no-recovery
    title: Confirm that the cluster was not recovered without them
    when: [ not empty(targets.waking), not outputs.raft.leads, not empty(targets.unseen) ]
    confirm:
      message: |
        The Raft data of {{targets.unseen}} cannot be read. If vault/quorum-loss or a peers.json has made a cluster
        there without {{targets.waking}}, do not go on: there would be two. `refloat diagnose` lists the duties of such
        a run.

  - id: stays
    when: not empty(targets.left)
    note: "{{targets.left}} must stay sealed for now; `refloat diagnose` says why."

  - id: again
    title: Start a server again that does not unseal itself
    why: With auto-unseal, only a start unseals a server that was sealed by hand.
    hosts: waking
    when: [ outputs.server.seal != "shamir", not empty(outputs.server.status) ]
    service: { name: "{{outputs.server.service}}", state: restarted }
    undo: none

  - id: start
    hosts: waking
    when: empty(outputs.server.status)
    service: { name: "{{outputs.server.service}}", state: started, wait: false }

  - include: vault/keys
  - include: vault/proof

outputs:
  unsealed: targets.waking.map(h => h.name)
  still_sealed: targets.left.map(h => h.name)
