part: raft/note-last-entry
description: |
  Writes each survivor's last entry to DATA_DIR.last-entry.json, since a forced quorum sets copies aside. A later
  reading passes that to `quorum` as `noted`.
needs: { parts: [ raft/lost ], steps: [ server, reading, quorum ] }

steps:
  - id: last-entry
    title: Note the last entry of each survivor
    why: If a survivor's disk goes back in time, the next recovery must not overrule what this one sets aside.
    hosts: survivors
    when: host.name in outputs.quorum.are.read
    file:
      path: "{{outputs.server.data_dir}}.last-entry.json"
      json: { term: "{{outputs.reading.log?.term}}", index: "{{outputs.reading.log?.index}}" }
      mode: "0644"
    undo: none                 # the copies stay too
