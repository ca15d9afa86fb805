part: consul/confirm-loss
description: Says for each server which writes may be lost, and asks. Needs consul/compare-copies.

steps:
  - id: agree
    title: Confirm the recovery
    confirm:
      message: |
        {{targets.survivors}} will be all of {{targets.newest.one.outputs.server.datacenter ?? "the datacenter"}}.
        {{#if empty(targets.uncompared)}}
        Newest data: {{targets.newest.one.name}}, up to index {{targets.newest.one.outputs.see.raft.index}}.
        {{else}}
        The data of {{targets.uncompared}} could not be compared. The survivor with the newest data wins the election.
        {{/if}}
        {{#each targets.survivors}}
        {{#if outputs.listed.address == "none"}}
        {{name}} had left the cluster: all writes since then are lost.
        {{else if outputs.listed.address != outputs.server.rpc_address}}
        {{name}} moves from {{outputs.listed.address}} to {{outputs.server.rpc_address}}.
        {{/if}}
        {{/each}}
        {{#each targets.lost}}
        {{#if name in ../targets.given_up.map(s => s.name)}}
        {{name}} is fenced now. Its data {{"may be" if empty(outputs.peer.rank)
          else "is"}} newer: writes that only it has are lost.
        {{else if name in ../targets.fenceable.map(s => s.name)}}
        {{name}} is fenced now. It has no newer data.
        {{else}}
        {{name}} cannot be reached: writes that only it has are lost. If it can be brought back, do that instead.
        {{/if}}
        {{/each}}
        {{#each params.unlisted}}
        {{this}} is not in the inventory, so it is not fenced: writes that only it has are lost.
        {{/each}}
        The lost servers must never rejoin with their old data. consul/failed-server-rejoin adds them again, empty.
      type: '{{targets.newest.one.outputs.server.datacenter ?? "yes"}}'
