part: postgres/confirm-failover
description: Says for each server what may be lost, and asks. A part of postgres/failover.

steps:
  - id: agree
    title: Confirm the failover
    confirm:
      message: |
        Promote {{targets.candidate.one.name}}, which has the most WAL of the standbys that can be reached.
        {{#each targets.silent}}
        {{name}} cannot be reached: commits that only it has are lost. If it can be brought back, do that instead.
        {{/each}}
        {{#each targets.newer}}
        {{name}} has commits that no standby has: they are lost.
        {{/each}}
        {{#each union(targets.blank, targets.damaged)}}
        {{name}} has no usable data: commits that only it had are lost.
        {{/each}}
        {{#if empty(targets.ahead) and not empty(targets.head)}}
        {{targets.head}} has its data: postgres/start can start it instead, and loses nothing.
        {{/if}}
        {{#each targets.old}}
        {{name}} is fenced: it does not start again until postgres/rejoin makes it a standby.
        {{/each}}
        {{#each targets.direct}}
        {{#if not empty(outputs.route.refusal)}}
        {{name}} will not follow until this is repaired: {{outputs.route.refusal}}
        {{/if}}
        {{/each}}
        {{#if outputs.new.server.apply_delay > 0 or outputs.new.server.paused}}
        It holds changes back, and will apply them all.
        {{/if}}
        {{#if outputs.new.server.needed > 0}}
        If too few synchronous standbys follow it, commits go on without them.
        {{/if}}
      type: "{{targets.candidate.one.name}}"
