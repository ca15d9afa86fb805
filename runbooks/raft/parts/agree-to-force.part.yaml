part: raft/agree-to-force
description: Says for each server which writes a forced quorum may lose, and asks.
needs: { parts: [ raft/may-force ] }

steps:
  - id: agree
    title: Confirm the recovery
    confirm:
      message: |
        {{targets.survivors}} will be all of {{targets.newest.one.outputs.server.cluster ?? "the cluster"}}.
        Newest data: {{targets.newest.one.name}}, up to index {{targets.newest.one.outputs.reading.log?.index ?? "?"}}.
        {{#each targets.survivors}}
        {{#if name not in ../outputs.quorum.are.members}}
        {{name}} had left the cluster: all writes since then are lost.
        {{else if name in ../outputs.quorum.are.moved}}
        {{name}} moves to {{outputs.server.rpc_address}}.
        {{/if}}
        {{/each}}
        {{#each targets.lost}}
        {{#if name in ../outputs.quorum.are.silent}}
        {{name}} cannot be reached: writes that only it has are lost. If it can be brought back, do that instead.
        {{else if name in ../outputs.quorum.are.empty}}
        {{name}} is fenced now. It has no data: writes that only it had are lost.
        {{else if name in ../outputs.quorum.force.loses}}
        {{name}} is fenced now. Its data may be newer: writes that only it has are lost.
        {{else}}
        {{name}} is fenced now. It has no newer data.
        {{/if}}
        {{/each}}
        {{#each params.unlisted}}
        {{this}} is not in the inventory, so it is not fenced: writes that only it has are lost.
        {{/each}}
        The lost servers must never rejoin with their old data. {{outputs.about.rejoin}} adds them again, empty.
      type: '{{targets.newest.one.outputs.server.cluster ?? "yes"}}'
