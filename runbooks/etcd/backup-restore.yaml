runbook: etcd/backup-restore
title: Restore an etcd cluster from a backup file
description: |
  A file from `etcdctl snapshot save` becomes a new cluster on the hosts that can be reached, and the others are fenced.
  All later writes are lost. The old data is moved aside, and no setting changes.
owner: platform-team
risk: destructive
applies_to: { group: etcd }

params:
  backup: { type: path, description: The backup file, example: /var/backups/etcd.db }
  backup_host: { type: host, optional: true, description: "The host that has the file, if it is not on this machine" }
  discard_data:
    type: bool
    default: false
    description: Whether to restore although a member has usable data, which may be newer. It is moved aside
  skip_hash_check:
    type: bool
    default: false
    description: Whether the file is a copy of member/snap/db, which has no checksum

rehearse:                      # any file will do; with `-p backup=FILE` a check looks at yours
  params: { backup: /etc/passwd }

diagnose:
  survey: etcd/survey
  rank: restore
  when: [ found.no_data, not empty(found.backup) ]
  params: { backup: "{{found.backup}}", lost: "{{found.lost}}", discard_data: "{{not empty(found.doubtful)}}" }
  does: If the data of all members is gone for good, restore {{found.backup}} on {{join(found.able)}}
  loses: all writes since that backup

steps:
  - include: etcd/look
  - include: etcd/ready

  - id: no-data
    title: Does this runbook fit the outage?
    symptom:
      that: params.discard_data or empty(union(targets.copies, targets.doubtful))
      message: >-
        {{join(union(targets.copies, targets.doubtful))}} may have newer data than any backup: see `refloat diagnose`.
        To give it up, add `-p discard_data=true`

  - include: etcd/new-cluster  # who forms it, and are the others down?

  - id: local
    title: Look at the backup on this machine
    hosts: guide
    when: empty(targets.backup_host)
    run_on: controller
    sudo: false
    gather: { file: &file { path: "{{params.backup}}", optional: true, timeout: 10m } }

  - id: remote
    title: Look at the backup on its host
    hosts: guide
    when: not empty(targets.backup_host)
    run_on: backup_host
    gather: { file: *file }

  - id: backup
    set: { file: "{{targets.guide.one.outputs.local.file ?? targets.guide.one.outputs.remote.file}}" }

  - id: usable
    title: Is the backup there, and is there room for it?
    require:
      - that: outputs.backup.file?.exists == true
        message: "there is no file {{params.backup}}: check `backup` and `backup_host`"
      - every:
          hosts: fresh
          that: outputs.see.disk.free > size("150MiB") + 2 * (outputs.backup.file?.size_bytes ?? 0)
        message: free some space on the disk of etcd's data, or leave that member out with `-p lost=…`

  - id: choice
    set: { unhashed: "{{params.skip_hash_check}}" }

  - id: agree
    title: Confirm the restore
    confirm:
      message: |
        {{targets.fresh}} will be the whole cluster, with what {{params.backup}} has.
        The file is {{round((outputs.backup.file?.age_seconds ?? 0) / 3600)}} hours old. All later writes are lost.
        {{#each union(targets.copies, targets.doubtful)}}
        {{name}} has data that may be newer.
        {{/each}}
        {{#each targets.silent}}
        {{name}} cannot be reached, and may have newer data. If it can be brought back, do that instead.
        {{/each}}
        {{#each outputs.rest.unlisted}}
        The member at {{urls[0]}} matches no host of the inventory. It must never start again.
        {{/each}}
        Old data is moved aside, and members that are left out are fenced. Users and passwords are those of the backup.
        {{#unless targets.fresh.all(h => h.outputs.tool.bumps)}}
        This etcd cannot raise the revision: restart the clients that watch keys afterwards.
        {{/unless}}
      type: "{{params.cluster}}"

  - id: restore
    title: Make a new cluster from the backup
    on_failure: undo
    steps:
      - include: etcd/folder
      - id: send
        hosts: fresh
        still: gone-is-down
        timeout: 1h
        steps:
          - id: from-here
            when: empty(targets.backup_host)
            copy:
              from_host: controller
              from_sudo: false
              from: "{{params.backup}}"
              to: &snapshot "{{outputs.server.data_dir}}/snapshot-{{run.id}}.db"
              mode: "0600"
          - id: from-there
            when: not empty(targets.backup_host)
            copy: { from_host: backup_host, from: "{{params.backup}}", to: *snapshot, mode: "0600" }
      - include: etcd/unpack   # this checks the file, before anything is stopped
      - include: etcd/stop
      - include: etcd/install

  - include: etcd/launch       # start it, and fence the others
  - include: etcd/proof

outputs:
  members: targets.fresh.map(h => h.name)
  next: >-
    null if len(targets.fresh) == len(targets.servers)
    else "not all hosts are members: `refloat diagnose` says how to add them again"
