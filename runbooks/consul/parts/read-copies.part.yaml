part: consul/read-copies
description: |
  Reads the Raft state of the `survivors` and of the `lost` servers that can be reached, running or not, as the parts in
  the folder `raft` need it.
needs: { steps: [ server ], params: [ servers, lost, recovery_token, raft_protocol ], targets: [ survivors ] }

defaults:
  env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}" }

steps:
  - include: consul/read

  - id: reachable
    pick:
      fenceable: { from: "lost:&up", at_least: 0 }

  - id: agent
    title: Ask each reachable server for its leader and its processes
    hosts: [ survivors, fenceable ]
    gather:
      leader: { http: { api: consul, path: /v1/status/leader }, parse: json, optional: true }
      peers: { http: { api: consul, path: /v1/status/peers }, parse: json, optional: true }   # needs no token
      service: { service: "{{outputs.server.service}}", value: result.state, optional: true }
      service_pid: { service: "{{outputs.server.service}}", value: result.pid, optional: true }
      consul_pids: { process: consul, value: result.pids, optional: true }
      data_kib: { command: "du -sk {{outputs.server.data_dir}}/ | cut -f1 | grep . || echo 0", parse: int }

  - id: see
    title: Keep what was read
    hosts: [ survivors, fenceable ]
    set:
      raft: "{{outputs.state.raft}}"
      obstacle: "{{outputs.state.cause}}"
      pending: "{{outputs.raft-stats.pending}}"
      leader: "{{outputs.agent.leader}}"
      peers: "{{outputs.agent.peers}}"
      service: "{{outputs.agent.service}}"
      service_pid: "{{outputs.agent.service_pid}}"
      consul_pids: "{{outputs.agent.consul_pids}}"
      data_kib: "{{outputs.agent.data_kib}}"

  - id: peer
    title: Work out what each of them is to Raft
    hosts: [ survivors, fenceable ]
    set:
      id: >-
        {{outputs.server.rpc_address if int(outputs.server.raft_protocol ?? params.raft_protocol ?? 3) == 2
        else outputs.server.node_id}}
      protocol: "{{int(outputs.server.raft_protocol ?? params.raft_protocol ?? 3)}}"
      # Raft compares logs by the term of the last entry, then by its index. Null: it does not say.
      rank: "{{null if empty(outputs.see.raft) else outputs.see.raft.term * 1000000000000 + outputs.see.raft.index}}"
      addresses: "{{outputs.see.peers if empty(outputs.see.raft) else outputs.see.raft.servers.map(s => s.address)}}"
      # Its service starts it again and again, so its process comes and goes.
      crashes: >-
        {{outputs.see.leader == null
        and outputs.see.obstacle in ["crash", "damaged", "disk_full", "file_access", "too_old"]}}
      voters: >-
        {{outputs.see.peers if empty(outputs.see.raft)
        else outputs.see.raft.servers.filter(s => s.voter).map(s => s.address)}}
