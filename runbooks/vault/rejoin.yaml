runbook: vault/rejoin
title: Add Vault servers to the cluster again, empty
description: |
  For servers that are new, were fenced or removed, have lost their data, or have another address. Their Raft data is
  moved aside, and they get a copy from the active server. Each unseal key is typed once for all of them.
owner: platform-team
risk: destructive
applies_to: { group: vault_servers, at_least: 2 }

params:
  joining: { type: hosts, of: vault_servers, description: The servers to add }
  discard_data:
    type: bool
    default: false
    description: >-
      Whether to give up data that is in order, cannot be read, or may be newer than the cluster's. It is moved aside

targets: { waking: joining }
rehearse: { params: { joining: "servers[-1]" } }

diagnose:
  survey: vault/survey
  rank: rejoin
  when: not empty(found.to_rejoin)
  params: { joining: "{{found.to_rejoin}}" }
  does: Add {{join(found.to_rejoin)}} to the cluster, with a new copy of the data
  loses: "{{#if not empty(found.outsiders)}}writes that only {{join(found.outsiders)}} got; they are moved aside{{/if}}"

steps:
  - include: vault/recovery
  - include: vault/look

  - id: choose
    pick:
      staying: { from: "working:!joining", at_least: 0 }
      contact:
        from: "unsealed:&members:!stale:!cut:!joining"
        highest: 1 if outputs.server.active else 0
        at_least: 0

  - id: outside
    title: Do they need a new copy?
    symptom:
      every: { hosts: joining, that: params.discard_data or host.name not in targets.in_place }
      message: >-
        it is a member and has its data, so vault/unseal is enough if it is stopped or sealed. To give up that data, add
        `-p discard_data=true`

  - id: safe
    title: Does the cluster work without them, and can they join it?
    require:
      - that: outputs.raft.leads and not empty(outputs.raft.servers)
        message: they need exactly one active server, whose Raft data can be read; `refloat diagnose` says what to do
      - that: >-
          not empty(targets.contact)
          and (len(targets.staying) + len(targets.alive) >= outputs.quorum.majority
          or not targets.joining.any(h => h.outputs.server.active or h.name in targets.working)
          or not params.discard_data and targets.joining.all(h => h.name in targets.in_place))
        message: without them the cluster would lose its quorum; repair the other servers first, or name fewer
      - every: { hosts: "joining:&up", that: host.name not in targets.cut and host.name not in targets.full }
        message: it does not reach the active server, or its disk is full; repair that first
      - that: targets.joining.all(h => h.name in targets.up)
        message: a server in `joining` cannot be reached
      - every:
          hosts: joining
          that: params.discard_data or (host.name not in targets.ahead and host.name not in targets.unread)
        message: >-
          its data cannot be read, or may be newer than the cluster's, or is of another cluster. Find out which one is
          right. To give it up, add `-p discard_data=true`
      - every:
          hosts: joining
          when: not empty(outputs.server.node_id)
          that: targets.up.all(h => h.name == host.name or h.outputs.server.node_id != outputs.server.node_id)
        message: another server has the same node ID, and would be replaced; give this one its own

  - include: vault/can-unseal

  - id: agree
    title: Confirm the join
    confirm:
      message: |
        {{#each targets.joining}}
        {{#if name in ../targets.blank.map(h => h.name)}}
        {{name}} has no data, and gets a copy of all secrets.
        {{else}}
        {{name}} gives up its Raft data, which stays in {{outputs.server.data_dir}} as *.old-{{../run.id}}.
        {{#unless name in ../targets.members.map(h => h.name)}}
        It is not a member: writes that only it has are lost.
        {{/unless}}
        {{/if}}
        {{/each}}

  - id: leads
    title: Is one of the servers that stay still active?
    when: not targets.joining.any(h => h.outputs.server.active)
    require: &active
      count:
        hosts: "unsealed:&members:!stale:!joining"
        http: { api: vault, path: /v1/sys/leader, ok_status: [ 200, 500, 503 ] }
        parse: json
        optional: true
        that: result.body?.is_self == true
        at_least: 1
      message: no server is active, so their data may be needed; run `refloat diagnose`

  - id: empty
    title: Stop them, and move their data aside
    hosts: joining
    on_failure: undo
    steps:
      - id: stop
        still: leads           # a confirmation can take minutes
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 20s }
      - { id: goes-on, wait: { within: 1m, every: 1s, until: *active } }
      - id: aside
        for_each: [ vault.db, raft, node-id ]
        when: outputs.server.broken_id if item == "node-id" else outputs.server.raft?.index != 0
        move:
          from: "{{outputs.server.data_dir}}/{{item}}"
          to: "{{outputs.server.data_dir}}/{{item}}.old-{{run.id}}"
        done_when: { path: "{{outputs.server.data_dir}}/{{item}}", that: not result.exists }

  - id: start
    hosts: joining
    service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }   # a fence disables it

  - include: vault/join
  - include: vault/keys
  - include: vault/proof

outputs:
  joined: targets.joining.map(h => h.name)
