part: postgres/commit
description: The proof of each recovery. Include it with the primary as `hosts`.

steps:
  - id: writable
    title: Commit a row on the primary, and read it back
    why: Only a commit shows that no synchronous standby is missing. Its table is temporary.
    timeout: 1h                # for a crash recovery; the commit has 30 s
    run: { script: postgres.sh, args: [ commit, "30" ], idempotent: true }
    undo: none
