part: raft/check-backup
description: Refuses a backup that is damaged, or for which a disk has no room.
needs: { parts: [ raft/read-backup ], targets: [ leading ] }

steps:
  - id: is-whole
    title: Is the backup whole?
    when: outputs.backup.is_given
    require:
      - that: empty(outputs.backup.it.error)
        message: '{{params.snapshot}} {{outputs.backup.it.error ?? ""}}: check `snapshot` and `snapshot_host`'
      - that: empty(outputs.backup.damage)
        message: '{{params.snapshot}} is damaged: {{outputs.backup.damage ?? ""}}. `refloat copies` may list another'
      - that: not outputs.backup.it.is_copy or targets.servers.any(h => h.name in targets.snapshot_host)
        message: a kept copy must be on one of the servers. Put it there, and name that server in `snapshot_host`
      - every:
          hosts: "snapshot_host:&servers"
          that:
            - params.snapshot not in [ outputs.server.data_dir, concat(outputs.server.data_dir, "/") ]
            - params.snapshot not in [ outputs.server.raft_dir, concat(outputs.server.raft_dir, "/") ]
        message: "{{params.snapshot}} is the server's own data, not a copy: see `refloat copies`"

  - id: clone-fits             # the clone, a snapshot of it, and the archive of that
    title: Is there room to open the kept copy?
    hosts: "snapshot_host:&servers"
    when: outputs.backup.it.is_copy
    require:
      volume: "{{outputs.server.data_dir}}"
      that: not result.full and result.free_bytes > 3 * outputs.backup.it.bytes
      message: free some space on the disk of its data, or put the copy on another server

  - id: present-size
    hosts: leading
    gather:
      kib: { command: "du -skH {{outputs.server.data_dir}}", parse: { regex: '^(?<kib>\d+)' }, timeout: 10m }

  - id: present-fits
    title: Is there room for the present data and the backup?
    hosts: leading
    require:
      - disk: "{{dirname(vars.copies_at)}}"
        that: result.free_bytes > 1024 * int(outputs.present-size.kib.kib)
        message: "free some space in {{dirname(vars.copies_at)}} for a snapshot of the present data"
      - disk: "{{outputs.server.data_dir}}"
        that: result.free_bytes > 3 * outputs.backup.it.bytes
        message: free some space on the disk of its data
