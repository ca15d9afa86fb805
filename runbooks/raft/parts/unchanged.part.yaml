part: raft/unchanged
description: Reads the logs of the stopped survivors again. They may have run since the comparison.
needs: { steps: [ cluster, server ], targets: [ survivors ] }

steps:
  - id: unchanged
    title: Is their data still as it was read?
    hosts: survivors
    when: host.name in outputs.cluster.are.read
    require:
      raft_log: { path: "{{outputs.server.raft_dir}}", tail: true }
      timeout: 2m
      that: result.state != "read" or result.index <= outputs.cluster.forced.entries[host.name].index
      message: it has taken writes since its data was compared; start a new run
