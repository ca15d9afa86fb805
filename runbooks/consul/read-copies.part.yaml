part: consul/read-copies
description: |
  Reads the Raft state of the `survivors` and of the `lost` servers that can be reached, running or not, as the parts in
  the folder `raft` need it.

defaults:
  env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}", RAFT_DIR: "{{outputs.server.raft_dir}}" }

steps:
  - id: reachable
    pick:
      fenceable: { from: lost, reachable: true, at_least: 0 }

  - id: see
    title: Read the Raft state of each reachable server
    hosts: [ survivors, fenceable ]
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
      id: >-
        {{outputs.server.rpc_address if int(outputs.server.raft_protocol ?? params.raft_protocol ?? 3) == 2
        else outputs.server.node_id}}
      protocol: "{{int(outputs.server.raft_protocol ?? params.raft_protocol ?? 3)}}"
      # Raft compares logs by the term of the last entry, then by its index. Null: it does not say.
      rank: "{{null if empty(outputs.see.raft) else outputs.see.raft.term * 1000000000000 + outputs.see.raft.index}}"
      addresses: "{{outputs.see.peers if empty(outputs.see.raft) else outputs.see.raft.servers.map(s => s.address)}}"
      # Its service starts it again and again, so its process comes and goes.
      crashes: '{{outputs.see.leader == null and outputs.see.obstacle in ["crash", "damaged", "disk_full", "too_old"]}}'
      voters: >-
        {{outputs.see.peers if empty(outputs.see.raft)
        else outputs.see.raft.servers.filter(s => s.voter).map(s => s.address)}}

  - id: about
    title: Name Consul and its runbooks for the messages
    set:
      product: Consul
      start: consul/rejoin-after-leave -p left
      rejoin: consul/failed-server-rejoin
      to_compare: With ACLs, export CONSUL_RECOVERY_TOKEN so that running servers can be compared.
