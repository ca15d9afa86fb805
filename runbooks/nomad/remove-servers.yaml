runbook: nomad/remove-servers
title: Remove failed servers from a Nomad cluster
description: |
  Takes servers that are down out of gossip and Raft, so that the quorum no longer counts them. Where one can be
  reached, its service is disabled. Its data stays, and nomad/rejoin brings it back.
owner: platform-team
risk: destructive
applies_to: { group: nomad_servers, at_least: 2 }

params:
  failed: { type: hosts, of: nomad_servers, optional: true, description: The servers to remove }
  unlisted:
    type: list
    default: []
    description: "The Raft addresses of failed servers that the inventory no longer has, as ADDRESS:PORT"

rehearse: { params: { failed: "servers[-1]" } }

diagnose:
  survey: nomad/survey
  rank: replace
  when: found.leads and not empty(union(found.removable, found.gone))
  params: { failed: "{{null if empty(found.removable) else found.removable}}", unlisted: "{{found.gone}}" }
  does: If {{join(union(found.removable, found.gone))}} will not come back, take it out of Raft

steps:
  - include: nomad/recovery

  - id: which
    set:
      entries: >-
        {{outputs.raft.servers.filter(s => s.address in params.unlisted
        or targets.failed.any(h => h.outputs.in.entry?.id == s.id))}}

  - id: has-failed
    title: Are they down?
    symptom:
      - that: targets.failed.all(h => h.name in targets.halted or h.name in targets.silent)
        message: Nomad runs there; to retire a server, stop it first

  - include: nomad/leads

  - id: is-down
    title: Does none of them answer?
    require:
      - that: not empty(targets.failed) or not empty(params.unlisted)
        message: name the servers in `failed`, or their addresses in `unlisted`
      - that: params.unlisted.all(a => a not in targets.up.map(h => h.outputs.server.rpc_address))
        message: an address in `unlisted` belongs to a server of the inventory; name that in `failed`
      - every:
          hosts: anchor
          command: { script: reach.sh, args: [ "2", '{{outputs.which.entries.map(s => s.address).join(" ")}}' ] }
          parse: json
          timeout: 1m
          that: empty(result.value.not_down)
        message: a server still answers on its RPC port, so it may vote; stop it first

  - id: agree
    confirm:
      message: >-
        {{join(union(targets.failed.map(h => h.name), params.unlisted))}} will leave the cluster. Voters afterwards:
        {{len(outputs.raft.voters.minus(outputs.which.entries.map(s => s.address)))}}. No data is lost.

  - id: disable
    hosts: "failed:&up"
    when: outputs.see.service != "absent"
    still: is-down
    service: { name: "{{outputs.server.service}}", state: stopped, enabled: false, kill_after: 10s }

  - id: names
    title: Read their names in gossip
    hosts: anchor
    gather:
      known:
        http: &raft { api: nomad, path: /v1/operator/raft/configuration }
        parse: json
        value: >-
          result.body.Servers.filter(s => outputs.which.entries.any(e => e.id == s.ID)).map(s => s.Node)
          .minus(["(unknown)"])

  - id: leave
    title: Take them out of gossip
    why: The leader adds each server again that gossip still calls alive.
    hosts: anchor
    for_each: outputs.names.known
    still: is-down
    undo: none
    http: { api: nomad, path: "/v1/agent/force-leave?node={{item}}", method: PUT, idempotent: true }

  - id: remove
    title: Take them out of Raft
    why: The leader may be faster, and the request then fails.
    hosts: anchor
    for_each: outputs.which.entries.map(s => s.id)
    undo: none
    http: { api: nomad, path: "/v1/operator/raft/peer?id={{item}}", method: DELETE, ok_status: [ 200, 500 ] }
    done_when: { http: *raft, parse: json, that: result.body.Servers.all(s => s.ID != item) }
    timeout: 1m

  - id: who
    pick:
      awaited: { from: anchor }

  - include: nomad/works

outputs:
  leader: outputs.cluster.leader
  voters: outputs.cluster.voters
