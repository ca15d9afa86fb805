part: consul/safe-to-force
description: Refuses unless peers.json will work on the survivors and keep the newest data. Needs consul/compare-copies.

steps:
  - id: safe
    title: Is it safe to write peers.json?
    require:
      - every: { hosts: survivors, path: "{{outputs.server.data_dir}}/raft/peers.info", that: result.size_bytes > 0 }
        message: peers.info is missing, so Consul would delete peers.json without reading it
      - every: { hosts: survivors, that: not empty(outputs.server.store) }
        message: a survivor has neither raft.db nor raft/wal
      - every: { hosts: survivors, when: not empty(outputs.peer.rank), that: outputs.see.raft.index > 0 }
        message: a survivor's Raft log is empty, so there is nothing to recover from; name it in `lost`
      - differ: { hosts: survivors, value: outputs.peer.id }
        message: two survivors have the same node-id
      - every:
          hosts: [ survivors, fenceable ]
          when: not outputs.peer.crashes
          command: { script: agents.sh }
          parse: json
          that: >-
            empty(result.value) or
            (len(result.value) == 1 and not empty(outputs.see.consul_pids)
            and outputs.see.service_pid in outputs.see.consul_pids)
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
      - that: not empty(targets.witnesses)
        message: >-
          no survivor could show its Raft configuration; start Consul on one of them and run this again, but first
          remove raft/peers.json there if an interrupted run left one
      - every: { hosts: witnesses, that: outputs.peer.addresses.same_set(targets.newest.one.outputs.peer.addresses) }
        message: >-
          the survivors have different Raft configurations; {{targets.newest.one.name}} has the newest data, so name
          those that differ from it in `lost`
      - every:                 # also those whose Consul is down; only a lone survivor can move without joining anybody
          hosts: survivors
          when: not empty(targets.witnesses)
          that:
            - >-
              outputs.listed.address in targets.newest.one.outputs.peer.addresses
              or (params.allow_outsider and len(targets.survivors) == 1)
            - >-
              outputs.listed.address == outputs.server.rpc_address
              or (len(targets.survivors) == 1 and not empty(outputs.server.own_rpc_address))
        message: >-
          a survivor is not in the Raft configuration with this node-id and this rpc_address; give it its old ones back,
          or name it in `lost`. If it had left and is the only one with data, add `-p allow_outsider=true`
      - every:
          hosts: newest
          when: not empty(targets.witnesses)
          that: >-
            outputs.peer.addresses.subset(union(
            targets.survivors.map(s => s.outputs.listed.address),
            targets.servers.map(s => s.outputs.server.rpc_address),
            targets.fenceable.map(s => s.outputs.listed.address),
            params.unlisted))
        message: >-
          the Raft configuration has a server that is not in the inventory:
          {{join(minus(targets.newest.one.outputs.peer.addresses ?? [],
          targets.servers.map(s => s.outputs.server.rpc_address)))}}.
          If it is gone, name that address in `unlisted`. Otherwise add it to the group consul_servers; if it is there
          under another address, that host lacks this `rpc_address`
      - every:
          hosts: survivors
          disk: "{{outputs.server.data_dir}}"
          that: result.free_bytes > outputs.see.data_kib * 1024
        message: not enough disk space for the backup and for the snapshot that Consul writes
      - every:
          hosts: [ survivors, fenceable ]
          when: [ outputs.server.running, not outputs.peer.crashes ]
          that: outputs.see.leader != null
        message: Consul runs but does not say whether it has a leader; check `http_addr`, or stop it there
      - every:
          hosts: survivors
          that: matches(outputs.peer.id ?? "", "^[0-9a-f-]{36}$")
        message: a survivor has no valid node-id, so Raft would not know it; name it in `lost`
      - every:
          hosts: survivors
          that: outputs.server.rpc_address == (outputs.server.own_rpc_address ?? outputs.server.rpc_address)
        message: Consul has another address than the inventory says; remove `rpc_address` and `consul_address` there
      - every:
          hosts: newest
          when: not empty(params.unlisted)
          command: { script: reach.sh, args: [ "2", '{{params.unlisted.join(" ")}}' ] }
          parse: json
          that: empty(result.value.not_down)
        message: a server in `unlisted` still answers, and cannot be fenced; add it to the inventory, or stop it
      - every: { hosts: survivors, when: outputs.peer.crashes, that: outputs.see.obstacle != "damaged" }
        message: Consul cannot start with the data of a survivor; name it in `lost`, and add `-p discard_data=true`

  - id: keeps-newest
    title: Is the newest data kept?
    when: empty(targets.led)   # with a leader, logs grow while they are read
    env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}", RAFT_DIR: "{{outputs.server.data_dir}}/raft" }
    require:
      - that: params.discard_data or empty(targets.given_up)
        message: >-
          {{join(targets.given_up)}} can be reached, and may have newer data than the survivors. To keep it, take them
          out of `lost`, or start them if they are stopped:
          `refloat run consul/rejoin-after-leave -p left={{targets.given_up.join(":")}}`.
          With ACLs, export CONSUL_RECOVERY_TOKEN so that running servers can be compared. To give up that data, add
          `-p discard_data=true`
      - that: >-
          len(targets.survivors) <= 2
          or (empty(targets.uncompared) and len(targets.behind) < majority(len(targets.survivors)))
        message: >-
          survivors with older data could elect one of their own, and the newest writes would be lost. Older, or not
          compared: {{join(targets.behind)}}. Start Consul on those where it is stopped (with ACLs, export
          CONSUL_RECOVERY_TOKEN), and name those that are older in `lost`
      - every:                 # for `still`
          hosts: "fenceable:!given_up"
          command: { script: raft.sh }
          parse: json
          timeout: 30s
          that: empty(result.value) or result.value.index == (outputs.see.raft?.index ?? 0)
        message: a lost server has taken writes since its data was compared; run this again

  - id: lost-answers
    title: Does a lost server answer that cannot be fenced?
    require:
      - down: { hosts: "lost:!fenceable", ports: [ "{{outputs.server.rpc_address}}" ], from: [controller, survivors] }
        message: a lost server still answers, and cannot be fenced
