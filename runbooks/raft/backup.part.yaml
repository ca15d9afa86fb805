part: raft/backup
description: Packs the data of a stopped server into DATA_DIR.before-RUN.tar.gz. Needs the step `server`.

steps:
  - id: backup
    title: Back up the newest data
    why: A snapshot from the API lacks what was not committed, and a server without a leader may refuse it.
    run: |
      umask 077
      tar -C {{outputs.server.data_dir}} -czf {{outputs.server.data_dir}}.before-{{run.id}}.part .
      mv {{outputs.server.data_dir}}.before-{{run.id}}.part {{outputs.server.data_dir}}.before-{{run.id}}.tar.gz
    done_when: { path: "{{outputs.server.data_dir}}.before-{{run.id}}.tar.gz", that: result.size_bytes > 0 }
    undo: none                 # the backup is needed even more then
