part: etcd/has-snapshot
description: Verifies that the new cluster has the data that etcd/unpack gave it.
needs: { parts: [ etcd/unpack ] }
steps:
  - id: has-snapshot
    title: Has the cluster reached the revision of the snapshot?
    hosts: guide
    when: [ run.mode == "run", outputs.status.revision != null ]
    require:
      command: etcdctl get refloat/canary -w json
      parse: json
      timeout: 30s
      that: result.value.header.revision >= outputs.status.revision + (1000000000 if outputs.cluster.plan.bumps else 0)
      message: >-
        the cluster works, but not with the data that this run gave it. `refloat copies` lists the kept copies, and
        etcd/backup-restore brings one back

  - id: unverified
    hosts: guide
    when: [ run.mode == "run", outputs.status.revision == null ]
    note: Not verified that the cluster has the data of the snapshot, since `snapshot status` told no revision.
