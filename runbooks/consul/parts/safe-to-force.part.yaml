part: consul/safe-to-force
description: Refuses unless Consul will read peers.json on the survivors.
needs: { parts: [ consul/read-copies ], targets: [ newest ] }

steps:
  - id: safe
    title: Is it safe to write peers.json?
    require:
      - every: { hosts: survivors, path: "{{outputs.server.data_dir}}/raft/peers.info", that: result.exists }
        message: peers.info is missing, so Consul would delete peers.json without reading it
      - every: { hosts: survivors, that: not empty(outputs.server.store) }
        message: a survivor has neither raft.db nor raft/wal
      - every:
          hosts: [ survivors, fenceable ]
          when: not outputs.peer.crashes
          command: { script: agents.sh }
          parse: json
          that: >-
            empty(result.value) or
            (len(result.value) == 1 and outputs.see.service_pid in union(outputs.see.consul_pids ?? [], result.value))
        message: a Consul runs outside the service manager, so `stop` would not stop it
      - every: { hosts: survivors, that: not empty(outputs.server.datacenter) }
        message: >-
          a survivor does not report its datacenter: with ACLs, check `token`; or set `consul_datacenter` in the
          inventory
      - every:
          hosts: survivors
          that: outputs.peer.protocol == (params.raft_protocol ?? targets.newest.one.outputs.peer.protocol)
        message: >-
          a survivor does not use Raft protocol {{params.raft_protocol ?? targets.newest.one.outputs.peer.protocol}},
          which decides the format of peers.json
      - every: { hosts: servers, that: not outputs.server.rpc_address.ends_with(":8301") }
        message: peers.json needs the port of server RPC, found the gossip port 8301
      - every:
          hosts: [ survivors, fenceable ]
          when: [ outputs.server.running, not outputs.peer.crashes ]
          that: outputs.see.leader != null
        message: Consul runs but does not say whether it has a leader; check `http_addr`, or stop it there
      - every:
          hosts: survivors
          that: matches(outputs.server.node_id ?? "", "^[0-9a-f-]{36}$")
        message: a survivor has no valid node-id, so Raft would not know it; name it in `lost`
      - every:
          hosts: survivors
          that: outputs.server.rpc_address == (outputs.server.own_rpc_address ?? outputs.server.rpc_address)
        message: Consul has another address than the inventory says; remove `rpc_address` and `consul_address` there
      - every: { hosts: survivors, when: outputs.peer.crashes, that: outputs.see.obstacle != "damaged" }
        message: Consul cannot start with the data of a survivor; name it in `lost`, and add `-p discard_data=true`
