part: consul/at-stake
description: |
  Picks as `at_stake` the copies that a start, a join or a replacement may overrule, unless the newest log is shown to
  have their entries. It shows that only as far back as its snapshot.
needs: { parts: [ consul/read-terms ], steps: [ quorum ] }

steps:
  - id: doubts
    pick:
      at_stake:
        from: up
        where:
          - host.name in union(outputs.quorum.start.backup, outputs.quorum.join.backup, outputs.quorum.replace.backup)
          - >-
            host.name in union(outputs.quorum.start.loses, outputs.quorum.join.loses, outputs.quorum.replace.loses)
            or not targets.up.any(h => h.name == outputs.quorum.newest
            and (h.outputs.more.terms ?? []).any(first => first.index <= (outputs.reading.log?.index ?? 0)))
        at_least: 0
