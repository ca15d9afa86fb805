part: etcd/leader
description: Waits until the cluster serves.
steps:
  - id: leader
    hosts: guide
    wait:
      within: "{{params.patience}}"
      until: { command: etcdctl get refloat/canary, timeout: 30s, message: "no leader: `refloat diagnose` says why" }
