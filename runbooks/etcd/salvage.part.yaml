part: etcd/salvage
description: Makes snapshot-RUN.db on the host `best` from a copy of its files, with every entry of its WAL applied.

steps:
  - id: clone
    title: Copy the files of the newest member
    hosts: best
    timeout: "{{params.patience}}"
    run: { script: offline.sh, args: [ clone ], idempotent: true }
    undo: [ { run: 'rm -rf "$DATA/refloat-$RUN" "$DATA/snapshot-$RUN.db"' } ]

  - id: final
    title: Read that copy, and the other stopped members
    hosts: [ intact, best ]
    gather:
      disk:
        command:
          script: disk.sh
          args:
            - '{{outputs.server.data_dir}}{{concat("/refloat-", run.id) if host.name in targets.best else ""}}'
            - '{{"" if host.name in targets.best else outputs.server.wal_dir}}'
        parse: json
        timeout: 5m

  - id: final-rank
    hosts: [ intact, best ]
    set: { rank: "{{(outputs.final.disk.term ?? 0) * 1000000000000 + (outputs.final.disk.index ?? -1)}}" }

  - id: still-newest
    title: Is it still the newest?
    hosts: best
    require:
      that:
        - outputs.final.disk.state == "ok"
        - outputs.final-rank.rank >= outputs.cluster.rank
        - targets.intact.all(h => h.outputs.final-rank.rank <= outputs.final-rank.rank)
      message: the data has changed since it was compared; see `refloat diagnose`

  - id: replay
    title: Apply its WAL
    why: The database of a member lacks its last writes. The undo of `clone` deletes what this step makes.
    hosts: best
    timeout: "{{params.patience}}"
    run: { script: offline.sh, args: [ replay, "{{outputs.final.disk.tail}}", "{{outputs.final.disk.index}}" ] }
    undo: none
