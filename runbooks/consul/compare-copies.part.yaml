part: consul/compare-copies
description: |
  Reads the Raft state of the `survivors` and of the `lost` servers that can be reached, running or not. Gives the
  outputs of `see`, `peer` and `listed`, and the targets of `reachable` and `choose`.

steps:
  - id: reachable
    pick:
      fenceable: { from: lost, reachable: true, at_least: 0 }

  - id: see
    title: Read the Raft state of each reachable server
    hosts: [ survivors, fenceable ]
    env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}", RAFT_DIR: "{{outputs.server.data_dir}}/raft" }
    gather:
      raft: { command: { script: raft.sh }, parse: json, timeout: 30s }   # just after an outage it can take over 10 s
      leader: { http: { api: consul, path: /v1/status/leader }, parse: json, optional: true }
      peers: { http: { api: consul, path: /v1/status/peers }, parse: json, optional: true }   # needs no token
      pending: { path: "{{outputs.server.data_dir}}/raft/peers.json", value: result.exists, optional: true }
      obstacle:
        command:
          script: obstacle.sh
          args: [ "{{outputs.server.data_dir}}", "{{outputs.server.log}}", "{{outputs.server.running}}" ]
        parse: json
        value: result.value.cause if result.exit == 0 else null
        optional: true
        timeout: 30s
      service: { service: "{{outputs.server.service}}", value: result.state, optional: true }
      service_pid: { service: "{{outputs.server.service}}", value: result.pid, optional: true }
      consul_pids: { process: consul, value: result.pids, optional: true }
      data_kib: { command: "du -sk {{outputs.server.data_dir}}/ | cut -f1 | grep . || echo 0", parse: int }

  - id: peer
    title: Work out what each of them is to Raft
    hosts: [ survivors, fenceable ]
    set:
      id: "{{outputs.server.node_id}}"
      protocol: "{{int(outputs.server.raft_protocol ?? params.raft_protocol ?? 3)}}"
      # Raft compares logs by the term of the last entry, then by its index. Null: it does not say.
      rank: "{{null if empty(outputs.see.raft) else outputs.see.raft.term * 1000000000000 + outputs.see.raft.index}}"
      addresses: "{{outputs.see.peers if empty(outputs.see.raft) else outputs.see.raft.servers.map(s => s.address)}}"
      # Its service starts it again and again, so its process comes and goes.
      crashes: '{{outputs.see.leader == null and outputs.see.obstacle in ["crash", "damaged", "disk_full", "too_old"]}}'
      voters: >-
        {{outputs.see.peers if empty(outputs.see.raft)
        else outputs.see.raft.servers.filter(s => s.voter).map(s => s.address)}}

  - id: choose
    pick:
      led: { from: [ survivors, fenceable ], where: "not empty(outputs.see.raft?.leader)", at_least: 0 }
      witnesses: { from: survivors, where: not empty(outputs.peer.addresses), at_least: 0 }
      newest:
        from: survivors
        highest:
          - outputs.peer.rank ?? -1
          - 0 if empty(outputs.peer.addresses) else 1
      behind:
        from: survivors
        where: (outputs.peer.rank ?? -1) != (targets.newest.one.outputs.peer.rank ?? -2)
        at_least: 0
      uncompared: { from: survivors, where: empty(outputs.peer.rank), at_least: 0 }
      given_up:                # their data is newer than that of any survivor, or cannot be compared
        from: fenceable
        where:
          - outputs.server.has_data ?? true
          - empty(outputs.peer.rank) or outputs.peer.rank > (targets.newest.one.outputs.peer.rank ?? 0)
        at_least: 0

  - id: listed
    title: Find each of them in the Raft configuration
    hosts: [ survivors, fenceable ]
    set:                       # with protocol 3 Raft knows a server by its ID, whatever its address is now
      address: >-
        {{outputs.server.rpc_address if empty(targets.newest.one.outputs.see.raft) or outputs.peer.protocol == 2
        else targets.newest.one.outputs.see.raft.servers.find(s => s.id == (outputs.peer.id ?? ""))?.address ?? "none"}}
