part: etcd/unpack
description: Makes the data of a new cluster on each host of `fresh`, from the file snapshot-RUN.db in its data folder.

steps:
  - id: unpack
    title: Restore the snapshot beside the old data
    why: The new cluster has a new ID, so old members cannot get in. A higher revision makes watchers read again.
    hosts: fresh
    timeout: 30m
    env:
      MEMBERS: '{{targets.fresh.map(h => concat(h.outputs.server.name, "=", h.outputs.peer.urls.join(","))).join(" ")}}'
      BUMP: "{{1000000000 if targets.fresh.all(h => h.outputs.tool.bumps) else null}}"
    run:
      script: offline.sh
      idempotent: true
      args:
        - restore
        - --name={{outputs.server.name}}
        - --initial-advertise-peer-urls={{outputs.peer.urls.join(",")}}
        - --skip-hash-check={{outputs.choice.unhashed}}
    undo: [ { run: 'rm -rf "$DATA/member.new-$RUN" "$DATA/refloat-$RUN" ${WAL:+"$WAL.new-$RUN"}' } ]
