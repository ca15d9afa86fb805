part: raft/has-backup
description: Verifies, on the server that took a restore, that it has reached the index that the question named.
needs: { steps: [ backup, server ] }

steps:
  - id: goal
    title: Verify that the backup was restored
    when: [ run.mode == "run", outputs.backup.index != null ]
    steps:
      - include: raft/final-log
      - id: has-backup
        title: Is its state at the index of the backup?
        when: outputs.final.log?.state in ["read", "empty"]
        require:
          that: (outputs.final.log.applied ?? 0) >= outputs.backup.index
          message: >-
            the cluster works, but not with the backup, which has index {{outputs.backup.index}}. Read the log of this
            server, and restore again
