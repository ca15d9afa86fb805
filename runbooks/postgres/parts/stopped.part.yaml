part: postgres/stopped
description: Picks the stopped servers that need only a start.
needs: { parts: [ postgres/compare ] }

steps:
  - id: stopped
    pick:
      resting: { from: "head:!managed", where: not outputs.server.running, at_least: 0 }
      sleepers:
        from: "in_line:!managed"
        where:
          - not (outputs.server.running or outputs.server.disabled or outputs.server.disk_full)
          - outputs.fork.to_head or outputs.fork.to_standby
        at_least: 0
