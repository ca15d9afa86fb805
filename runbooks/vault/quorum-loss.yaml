runbook: vault/quorum-loss
title: Recover a Vault cluster that lost quorum
description: |
  Most servers are gone for good and none can become active. The survivors get the same `raft/peers.json`, are started
  and unsealed together, and elect a leader among themselves. Writes that reached only the lost servers are lost, and
  uncommitted log entries become committed.
owner: platform-team
risk: destructive
applies_to: { group: vault_servers, at_least: 2 }
include: raft/lost             # the params that overrule a refusal

params:
  lost: { type: hosts, of: vault_servers, min: 0, description: Servers that failed for good and will never rejoin }

targets: { waking: "servers:!lost" }
rehearse: { params: { lost: "servers[1:]" } }   # for the nightly check: as if only the first were left

defaults:
  env: { RAFT_LEADER: "{{outputs.server.rpc_address if outputs.server.active else null}}" }

diagnose:
  survey: vault/survey
  rank: force
  when: found.force
  params:
    lost: "{{found.lost}}"
    unlisted: "{{found.gone.map(s => s.address)}}"
    discard_data: "{{not empty(found.damaged)}}"
    allow_outsider: "{{found.outsider}}"
  does: >-
    {{#if empty(found.missing)}}Make{{else}}If {{join(found.missing)}} cannot be brought back, make{{/if}}
    {{found.survivors.join(" and ")}} the whole cluster, and fence the others
  loses: writes that {{found.survivors.join(" and ")}} never got

steps:
  - include: vault/recovery

  - id: about
    set: { product: Vault, start: vault/unseal -p only, rejoin: vault/rejoin, to_compare: "" }

  - include: raft/read-copies        # read each server's Raft data, sealed or stopped ones too
  - include: raft/compare-copies     # pick the survivor with the newest

  - id: lost-quorum
    title: Does this runbook fit the outage?
    symptom:
      every:                   # only the active server knows: a standby goes on naming a dead one
        hosts: [ survivors, fenceable ]
        when: outputs.server.running
        http: { api: vault, path: /v1/sys/leader, ok_status: [ 200, 500, 503 ] }
        parse: json
        optional: true
        timeout: 30s
        that: result.body?.is_self != true
      message: a server is still active

  - include: raft/minority           # are the survivors too few to elect one?

  - id: safe
    title: Will Vault recover from peers.json?
    require:
      - every: { hosts: survivors, that: not empty(outputs.peer.rank) and not empty(outputs.peer.id) }
        message: a survivor has no Raft data or node ID that can be read; name it in `lost`
      - every: { hosts: fenceable, when: outputs.server.running, that: not empty(outputs.server.manager) }
        message: Vault runs outside a service on a lost server, so it cannot be fenced; stop it there
      - every:                 # a sealed server has closed its Raft port, but answers here
          hosts: newest
          command:
            script: reach.sh
            args:
              - "2"
              - >-
                {{targets.lost.filter(h => h.name not in targets.fenceable)
                .map(h => concat(h.address, ":", h.outputs.server.api_port)).join(" ")}}
          parse: json
          timeout: 30s
          that: empty(result.value.open)
        message: Vault answers on a lost server that SSH does not reach; repair SSH there, and run `refloat diagnose`

  - include: raft/safe-to-force      # do the survivors fit, and is the newest data kept?
  - include: vault/can-unseal        # are the key holders ready, or does the seal's service answer?

  - id: keep-away
    title: Confirm that the lost servers cannot unseal themselves
    when:
      - targets.newest.one.outputs.server.seal != "shamir"
      - len(targets.lost) > len(targets.fenceable) or not empty(params.unlisted)
    confirm:
      message: |
        With auto-unseal, lost servers that come back unseal themselves before a duty can fence them. Together they can
        elect a leader that overwrites the survivors' data. Keep them from the seal's service or from the network until
        they are fenced. Is that arranged?

  - include: raft/confirm-loss       # say what may be lost, and ask
  - include: vault/fence             # stop the lost servers for good, now or when they come back

  - id: recover
    title: Stop the survivors, write peers.json, start and unseal them
    on_failure: undo           # newest first: what was started is stopped, the file goes, what ran runs again, sealed
    steps:
      - include: raft/stop
      - { include: raft/backup, hosts: newest }
      - include: raft/write-peers

      - id: start
        hosts: survivors
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        no_return:
          path: &peers "{{outputs.server.raft_dir}}/peers.json"
          that: not result.exists
          message: Vault has read peers.json

      - include: vault/keys    # Vault reads peers.json with the last key

      - id: taken-in
        title: Has each survivor read peers.json?
        hosts: survivors
        require:
          - { path: *peers, that: not result.exists, message: "peers.json is still there, so Vault has not read it" }
          - command: { script: raft.sh }
            parse: json
            timeout: 1m
            within: 30s
            that: (result.value?.servers ?? []).filter(s => s.voter).map(s => s.id)
              .same_set(targets.survivors.map(h => h.outputs.peer.id))
            message: the voters are not the survivors

  - include: vault/proof             # each votes at its address, and a write is read back

outputs:
  survivors: targets.survivors.map(h => h.name)
  failure_tolerance: len(targets.survivors) - majority(targets.survivors)
  next: '"the lost servers do not vote, and must not be unsealed: `refloat diagnose` says how to add them again"'
