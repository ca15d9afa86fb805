part: postgres/confirm-failover
description: Says for each server what may be lost, and asks. A part of postgres/failover.
needs: { parts: [ postgres/compare ], steps: [ new, route ], targets: [ candidate, followers, direct, old ] }

steps:
  - id: agree
    title: Confirm the failover
    confirm:
      message: |
        Promote {{targets.candidate.one.name}} ({{outputs.new.server.unit}}): no standby in reach has more WAL.
        {{#each targets.silent}}
        {{name}} cannot be reached: commits that only it has are lost. If it can be brought back, do that instead.
        {{/each}}
        {{#each targets.newer}}
        {{name}} has commits that no standby has: they are lost.
        {{/each}}
        {{#each targets.copies.minus(targets.newer).filter(h => h.name in targets.candidate.one.outputs.branch.lacks)}}
        {{name}} has commits of its own, on timeline {{outputs.server.timeline}}: they stay only on its disk.
        {{/each}}
        {{#each targets.foreign}}
        {{name}} has another cluster, and stays as it is. Keep clients away from it.
        {{/each}}
        {{#each union(targets.blank, targets.damaged)}}
        {{name}} has no usable data: commits that only it had are lost.
        {{/each}}
        {{#each targets.unknown}}
        {{name}} cannot be read: {{outputs.server.unread}}. Commits that only it has are lost.
        {{/each}}
        {{#if empty(union(targets.ahead, targets.rivals)) and not empty(targets.head)}}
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
        {{#each targets.followers}}
        {{#if outputs.server.disabled or outputs.server.disk_full
          or outputs.server.timeline != ../outputs.new.server.timeline
          or outputs.server.last_record < ../outputs.new.server.oldest}}
        {{name}} is disabled, has a full disk or is far behind: it may need postgres/rejoin afterwards.
        {{else if outputs.server.paused or outputs.server.blocked or not empty(outputs.server.too_low)}}
        {{name}} replays nothing until you have repaired it: see `refloat diagnose`.
        {{/if}}
        {{/each}}
        {{#if outputs.new.server.apply_delay > 0 or outputs.new.server.paused}}
        It holds changes back, and will apply them all.
        {{/if}}
        {{#if outputs.new.server.blocked or outputs.new.server.crowded}}
        Its clients are in the way, so it is restarted first.
        {{/if}}
        {{#if outputs.new.server.needed > 0}}
        If too few synchronous standbys follow it, commits go on without them.
        {{/if}}
      type: "{{targets.candidate.one.name}}"
