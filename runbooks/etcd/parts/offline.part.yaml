part: etcd/offline
description: What offline.sh needs to know of a member.
needs: { steps: [ server ], params: [ patience ] }

defaults:
  env:
    DATA: "{{outputs.server.data_dir}}"
    WAL: "{{outputs.server.wal_dir}}"
    OWNER: "{{outputs.server.user}}"
    RUN: "{{run.id}}"
    PATIENCE: "{{int(duration(params.patience))}}"
