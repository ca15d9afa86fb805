part: raft/read-backup
description: Reads the backup of a restore into `backup`. Include it on one server, after `product` has set `name`.
needs: { steps: [ server, product ], params: [ servers, snapshot, snapshot_host ] }

params:
  beside_leader:
    type: bool
    default: true
    description: Whether to replace the data of a cluster that has a leader. If not, a leader refuses the run

steps:
  - id: names
    set:
      all: >-
        {{targets.servers.map(h => concat(h.outputs.server.rpc_address, " ", h.outputs.server.node_id ?? ""))
        .join(" ")}}

  - id: local
    title: Read the backup on this machine
    when: empty(targets.snapshot_host)
    run_on: controller
    sudo: false
    gather:
      it:
        command:
          script: backup.sh
          args: [ "{{params.snapshot}}", "{{outputs.names.all}}", "{{outputs.product.name}}" ]
        parse: json
        timeout: 6h

  - id: remote
    title: Read the backup on its host
    when: not empty(targets.snapshot_host)
    run_on: snapshot_host
    gather:
      it:
        command:
          script: backup.sh
          args: [ "{{params.snapshot}}", "{{outputs.names.all}}", "{{outputs.product.name}}" ]
        parse: json
        timeout: 6h

  - id: kept-log
    title: Read the log of the kept copy
    when: [ not empty(outputs.remote.it?.log), empty(outputs.remote.it?.error) ]
    run_on: snapshot_host
    gather:
      it:
        raft_log: { path: '{{outputs.remote.it?.log ?? ""}}', state_file: "{{outputs.remote.it?.state}}" }
        value: known(result)
        timeout: 30m

  - id: backup
    set:
      it: "{{outputs.local.it ?? outputs.remote.it}}"
      index: "{{outputs.kept-log.it?.index ?? (outputs.local.it ?? outputs.remote.it).index}}"
      damage: "{{outputs.kept-log.it?.damage}}"
      # a nightly check has no backup
      is_given: '{{run.mode == "run" or params.snapshot != "/dev/null"}}'
