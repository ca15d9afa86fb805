runbook: @name@
title: Delete old files from a full disk, and start @service@ again
risk: destructive              # deleted files do not come back

params:
  days: { type: int, default: 7, min: 1, description: Files that changed within so many days are kept }

vars:                          # an inventory can set them for each host
  service: { type: string, default: @service@ }
  folder: { type: path, default: /var/lib/@service@/backups, description: Where old files may be deleted }

defaults: { sudo: true }

steps:
  - id: see
    title: How full are the disks, and which files are old?
    hosts: @hosts@
    gather:
      free: { disk: "{{vars.folder}}", value: result.free_percent }
      old: { command: "find {{vars.folder}} -type f -mtime +{{params.days}}", parse: lines }

  # The outage. Where it is absent, a run is refused before it changes anything.
  - id: is-full
    title: Is a disk full?
    symptom:
      count: { hosts: @hosts@, that: outputs.see.free < 5, at_least: 1 }
      message: every disk has 5% left

  - id: choose
    title: Which hosts are affected?
    pick:
      full: { from: @hosts@, where: outputs.see.free < 5, at_least: 0 }

  # What makes it safe, asked before the first change.
  - id: is-old
    title: Is there something to delete?
    hosts: full
    require:
      that: not empty(outputs.see.old)
      message: "{{vars.folder}} has no old files: find out what fills the disk"

  - id: agree
    title: May these files go?
    confirm:
      message: |
        These files will be deleted:
        {{#each targets.full}}
        {{name}}: {{join(outputs.see.old)}}
        {{/each}}
      type: delete

  - id: delete
    title: Delete exactly these files
    hosts: full
    run: { command: "rm -f -- {{words(outputs.see.old)}}", idempotent: true }
    verify:
      disk: "{{vars.folder}}"
      that: result.free_percent >= 5
      message: the disk is still full

  - id: start
    why: A service that cannot write often stops. One that runs is left alone.
    hosts: full
    service: { name: "{{vars.service}}", state: started }

  # The proof that it helped.
  - id: runs
    title: Does it run on all hosts?
    hosts: @hosts@
    wait: { within: 30s, hold: 2s, until: { service: "{{vars.service}}" } }
