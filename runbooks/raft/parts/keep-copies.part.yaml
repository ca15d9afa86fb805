part: raft/keep-copies
description: |
  Backs up the newest copy, and each other that a forced quorum may overrule and no fence has moved aside. The engine
  then holds the run to that way.
needs: { parts: [ raft/must-force ], targets: [ fenceable ] }

steps:
  - id: copies
    pick:
      to_back_up:
        from: "servers:!fenceable"
        where: host.name in targets.newest or host.name in outputs.quorum.force.backup

  - { include: raft/backup, hosts: to_back_up }
  - { id: follow, follow: outputs.quorum.force }
