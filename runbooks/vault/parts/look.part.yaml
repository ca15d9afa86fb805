part: vault/look
description: |
  Sorts the servers by their data, their place in the Raft configuration, and what keeps them from working, as the step
  `quorum`. The survey and the recoveries share it, so they cannot disagree.
needs: { steps: [ server ], params: [ servers ] }

steps:
  - include: vault/read

  - id: quorum
    quorum:
      product: Vault
      servers: "{{targets.servers.map(h => h.outputs.reading)}}"
      history: "{{first(targets.history)?.name}}"

  - id: places
    pick:
      in_place:                # a member with its data, at its address
        from: "copies:!stale"
        where:
          - outputs.quorum.members.any(s => s.id == outputs.reading.id and s.address == outputs.reading.address)
          - not outputs.reading.too_old
        at_least: 0
