runbook: examples/disk-full
title: Free a full disk
description: Shows what fills a disk, and deletes the files that you choose. It offers large files that are over a day old.
risk: destructive
alert:
  match: { alertname: [ NodeFilesystemAlmostOutOfSpace, DiskAlmostFull ] }
  params: { host: labels.instance, mount: labels.mountpoint }
params:
  host: { type: host }
  mount: { type: path, example: /var }
  mib: { type: int, min: 1, default: 100, description: Offer the files over so many MiB }
defaults: { hosts: host, sudo: true }

steps:
  - id: full
    symptom: { disk: "{{params.mount}}", that: result.free_percent < 10, message: a tenth of the disk or more is free }
  - id: see
    look:
      usage: df -h {{params.mount}}
      largest: { command: "du -axh {{params.mount}} | sort -rh | head", timeout: 1m }
      files:                   # a name with a line break would pass for two files
        command: &old find {{params.mount}} -xdev -type f -size +{{params.mib}}M -mtime +0 ! -path '*[![:print:]]*'
        parse: lines
        timeout: 1m
  - id: none
    when: empty(outputs.see.files)
    end: { as: handed-over, message: "No old file is over {{params.mib}} MiB. Page the owner of {{targets.host}}." }
  - id: which
    ask: { message: "Which files may be deleted for good?", type: list, values: "{{outputs.see.files}}" }
  - id: unchanged
    require:
      command: *old
      parse: lines
      timeout: 1m
      that: subset(outputs.which.answer, result.value)
      message: one of these files has changed since it was listed
  - id: delete
    run: rm -- {{words(outputs.which.answer)}}
  - id: freed
    require:
      disk: "{{params.mount}}"
      that: result.free_percent >= 10
      message: the disk is still full; delete more, or restart the program that holds a deleted file open
