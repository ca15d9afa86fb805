runbook: vault/new-address
title: Give the only Vault voter its new address
description: |
  Raft keeps the address with which a server has joined. The only voter cannot join again, so it is stopped, gets a
  `raft/peers.json` with its new address, and is unsealed. No data is lost.
owner: platform-team
risk: destructive
applies_to: { group: vault_servers }

diagnose:
  survey: vault/survey
  rank: rejoin
  when: found.misplaced
  does: Restart {{join(found.survivors)}} with its new address in Raft

steps:
  - include: vault/recovery
  - include: vault/look

  - id: choose
    pick:
      waking: { from: "moved:&voters", where: outputs.quorum.misplaced, at_least: 0 }

  - id: has-moved
    title: Is the only voter at a new address?
    symptom:
      that: outputs.quorum.misplaced
      message: no server is the only voter and at a new address; vault/rejoin moves one of several

  - id: safe
    title: Will it start again?
    require:
      every: { hosts: waking, that: host.name in targets.able }
      message: something else keeps it from working; `refloat diagnose` says what

  - include: vault/can-unseal

  - id: agree
    title: Confirm the restart
    confirm:
      message: |
        {{#each targets.waking}}
        {{name}} moves from {{outputs.listed.entry.address}} to {{outputs.server.rpc_address}}.
        {{/each}}
        Vault is down until it is unsealed again.

  - id: move
    title: Stop it, write peers.json, start and unseal it
    hosts: waking
    on_failure: undo
    steps:
      - { id: stop, service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 20s } }
      - include: raft/backup
      - id: peers
        file:
          path: &peers "{{outputs.server.raft_dir}}/peers.json"
          json: [ { id: "{{outputs.own.id}}", address: "{{outputs.server.rpc_address}}", non_voter: false } ]
          owner: "{{outputs.server.user}}"
          mode: "0640"
      - id: start
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        no_return: { path: *peers, that: not result.exists, message: Vault has read peers.json }
      - include: vault/keys

  - include: vault/proof
