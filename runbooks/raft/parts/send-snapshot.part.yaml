part: raft/send-snapshot
description: Copies the snapshot, or the one made of a kept copy, to `restore-RUN.snap` in the data folder.
needs: { parts: [ raft/clone ] }

steps:
  - id: from-here
    title: Copy the snapshot from the controller
    when: [ empty(targets.snapshot_host), outputs.backup.is_given ]
    copy:
      from_host: controller
      from_sudo: false
      from: "{{params.snapshot}}"
      to: "{{outputs.server.data_dir}}/restore-{{run.id}}.snap"
      mode: "0600"

  - id: from-there
    title: Copy the snapshot from its host
    when: [ not empty(targets.snapshot_host), outputs.backup.is_given ]
    copy:
      from_host: snapshot_host
      from: >-
        {{params.snapshot if not outputs.backup.it.is_copy else concat(
        targets.servers.find(h => h.name in targets.snapshot_host).outputs.server.data_dir,
        "/refloat.replay-", run.id, "/snapshot")}}
      to: "{{outputs.server.data_dir}}/restore-{{run.id}}.snap"
      mode: "0600"

  - id: unclone
    title: Delete the clone
    hosts: "snapshot_host:&servers"
    when: outputs.backup.it.is_copy
    run: { argv: [ rm, -rf, "{{outputs.server.data_dir}}/refloat.replay-{{run.id}}" ], idempotent: true }
    undo: none
