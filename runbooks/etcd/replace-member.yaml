runbook: etcd/replace-member
title: Replace a member of a working etcd cluster
description: |
  A host whose data is wiped, damaged or fenced, or a new host, joins at its current address with a copy of the
  cluster's data. It has no vote until it has caught up, so writes go on. Its old data is moved aside, and no setting
  changes.
owner: platform-team
risk: destructive
applies_to: { group: etcd, at_least: 2 }
include: etcd/offline

params:
  member: { type: host, optional: true, description: The host that joins }
  remove:
    type: list
    default: []
    description: "Members that are gone for good, by name or ID. etcd adds none while another is away"
  discard_data:
    type: bool
    default: false
    description: Whether to replace it although its data is usable, or of another cluster. It is moved aside

rehearse: { params: { member: "servers[-1]" } }

diagnose:
  survey: etcd/survey
  rank: replace
  when: not empty(found.replace) or not empty(found.gone)
  params: { member: "{{first(found.replace)}}", remove: "{{found.gone}}" }
  does: >-
    {{#if empty(found.replace)}}Remove {{join(found.gone)}}, which the inventory no longer has{{else}}Add
    {{first(found.replace)}} again, with a copy of the cluster's data{{/if}}

steps:
  - include: etcd/look
  - include: etcd/ready

  - id: choose
    pick:
      fresh: { from: "member:&known", at_least: 0 }
      staying: { from: "led:&holders:!member", at_least: 0 }
      guide: { from: staying, highest: [ 1 if host.name in targets.hub else 0 ], at_least: 0 }
      serving: { from: [ fresh, guide ], at_least: 0 }
      leaving: { from: [ fresh, broken ], at_least: 0 }   # each broken member would keep etcd from adding one

  - id: old
    set:
      members: >-
        {{outputs.cluster.members.filter(m => m.id in targets.leaving.map(h => h.outputs.listed.entry?.id)
        or m.id in params.remove or m.name in params.remove)}}

  - id: is-broken
    title: Does this runbook fit the outage?
    symptom:
      - that: not empty(targets.member) or not empty(params.remove)
        message: name the host that joins with `-p member=…`
      - every: { hosts: fresh, that: host.name in targets.broken or params.discard_data }
        message: >-
          {{targets.member}} has usable data: see etcd/start-members and `refloat diagnose`. To give it up, add
          `-p discard_data=true`

  - id: safe
    title: Does the cluster work without it, and can it join?
    require:
      - that: len(targets.fresh) == len(targets.member)
        message: "{{targets.member}} cannot be reached, or is none of `servers`"
      - that: not empty(targets.guide)
        message: "no other member has a leader: see etcd/start-members, then etcd/quorum-loss-restore"
      - that: params.remove.all(word => outputs.old.members.any(m => word in [m.id, m.name]))
        message: "`remove` names no member: see `etcdctl member list`"
      - that: >-
          outputs.old.members.all(m => m not in outputs.way.strangers
          and m.id not in union(targets.staying, targets.alive).map(h => h.outputs.listed.entry?.id))
        message: "a member in `remove` still runs: stop it first"
      - that: >-
          empty(targets.member) or outputs.cluster.members.all(m => m in outputs.old.members
          or m.id in union(targets.staying, targets.alive).map(h => h.outputs.listed.entry?.id))
        message: >-
          etcd adds no member while another is away: bring it back, or name it with `-p remove=…` if it is gone for
          good
      - every: { hosts: fresh, that: "subset(targets.staying.map(h => h.name), outputs.links.near)" }
        message: "{{targets.member}} does not reach all other members: repair the network"
      - every:
          hosts: fresh
          that: outputs.see.disk.free > size("150MiB") + 2 * max(targets.known.map(h => h.outputs.see.live.db_size))
        message: free some space on the disk of etcd's data on {{targets.member}}

  - id: agree
    title: Confirm the replacement
    confirm:
      message: |
        {{#each outputs.old.members}}
        The member {{name}} at {{urls[0]}} is removed.
        {{/each}}
        {{#each targets.fresh}}
        {{name}} joins at {{outputs.peer.urls[0]}}. Its old data is moved aside.
        {{#if name in ../targets.foreign}}
        That data is of another cluster: writes that only it has are lost.
        {{/if}}
        {{/each}}
      type: "{{params.cluster}}"

  - id: leave
    title: Take the old members out
    steps:
      - id: remove
        hosts: guide
        for_each: outputs.old.members
        run: etcdctl member remove {{item.id}}
        done_when: { command: etcdctl member list, timeout: 30s, that: not result.value.contains(item.id) }
        retry: &retry { attempts: 20, delay: 2s, backoff: 1 }   # etcd wants all members connected for 5 s
        undo: none
      - id: stop
        hosts: leaving
        service: { name: "{{outputs.server.service}}", state: stopped, enabled: false, kill_after: 15s }
        undo: none

  - id: add
    title: Add it as a learner
    hosts: guide
    when: not empty(targets.fresh)
    env: &member
      NAME: "{{first(targets.fresh.map(h => h.outputs.server.name))}}"
      URLS: '{{first(targets.fresh.map(h => h.outputs.peer.urls.join(",")))}}'
    run: etcdctl member add "$NAME" --learner --peer-urls "$URLS"
    done_when: { command: 'etcdctl member list | grep -F ", $URLS,"', timeout: 30s }
    retry: *retry
    undo: none

  - include: etcd/folder

  - id: join
    title: Fetch the data
    why: etcd reads `initial-cluster` only at its first start. So that start is made here, and the settings can stay.
    hosts: fresh
    timeout: 30m
    env:
      MEMBERS: >-
        {{union([concat(outputs.server.name, "=", outputs.peer.urls.join(","))],
        outputs.cluster.members.minus(outputs.old.members).map(m => concat(m.id, "=", m.urls.join(",")))).join(" ")}}
      FLAGS: "{{outputs.server.peer_flags}}"
    run:
      script: offline.sh
      args:
        - join
        - --name={{outputs.server.name}}
        - --initial-advertise-peer-urls={{outputs.peer.urls.join(",")}}
        - --advertise-client-urls={{outputs.server.advertised}}
    undo: none

  - include: etcd/install

  - id: start
    hosts: fresh
    service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
    undo: none

  - id: follows
    title: Does it follow the leader?
    hosts: fresh
    wait:
      within: "{{params.patience}}"
      every: 2s
      until:
        command: { script: state.sh, args: [ "true", "{{outputs.server.data_dir}}", "" ] }
        parse: json
        timeout: 1m
        that: result.value.works
        message: "it does not: `refloat diagnose` says why"

  - id: promote
    title: Give it its vote
    hosts: guide
    when: not empty(targets.fresh)
    env: *member
    run: |
      members=$(etcdctl member list)
      etcdctl member promote "$(echo "$members" | grep -F ", $URLS," | cut -d, -f1)"
    done_when: { command: 'etcdctl member list | grep -F ", $URLS," | grep "false$"', timeout: 30s }
    retry: *retry
    undo: none

  - include: etcd/proof

outputs:
  removed: outputs.old.members.map(m => m.name)
  added: targets.fresh.map(h => h.name)
