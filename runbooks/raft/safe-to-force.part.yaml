part: raft/safe-to-force
description: |
  Refuses unless peers.json fits the Raft configuration and keeps the newest data, and each lost server is silent or can
  be fenced. Needs raft/compare-copies.

steps:
  - id: members
    title: Do the survivors fit the Raft configuration?
    require:
      - every: { hosts: survivors, when: not empty(outputs.peer.rank), that: outputs.see.raft.index > 0 }
        message: a survivor's Raft log is empty, so there is nothing to recover from; name it in `lost`
      - differ: { hosts: survivors, value: outputs.server.node_id }
        message: two survivors have the same node-id
      - that: not empty(targets.witnesses)
        message: >-
          no survivor could show its Raft configuration; start {{outputs.about.product}} on one of them and run this
          again, but first remove raft/peers.json there if an interrupted run left one
      - every: { hosts: witnesses, that: outputs.peer.addresses.same_set(targets.newest.one.outputs.peer.addresses) }
        message: >-
          the survivors have different Raft configurations; {{targets.newest.one.name}} has the newest data, so name
          those that differ from it in `lost`
      - every:                 # also those that are stopped; only a lone survivor can move without joining anybody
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
          If it is gone, name that address in `unlisted`. Otherwise add it to `servers`; if it is there
          under another address, that host lacks this `rpc_address`
      - every:
          hosts: survivors
          disk: "{{outputs.server.data_dir}}"
          that: result.free_bytes > outputs.see.data_kib * 1024
        message: not enough disk space for the backup and for the snapshot that {{outputs.about.product}} writes
      - every:
          hosts: newest
          when: not empty(params.unlisted)
          command: { script: reach.sh, args: [ "2", '{{params.unlisted.join(" ")}}' ] }
          parse: json
          that: empty(result.value.not_down)
        message: a server in `unlisted` still answers, and cannot be fenced; add it to the inventory, or stop it
      - every:                 # another disk, if the data folder is a mount point
          hosts: newest
          disk: "{{dirname(outputs.server.data_dir)}}"
          that: result.free_bytes > outputs.see.data_kib * 1024
        message: not enough disk space for the backup, which lies beside the data folder

  - id: keeps-newest
    title: Is the newest data kept?
    when: empty(targets.led)   # with a leader, logs grow while they are read
    require:
      - that: params.discard_data or empty(targets.given_up)
        message: >-
          {{join(targets.given_up)}} can be reached, and may have newer data than the survivors. To keep it, take them
          out of `lost`, or start them if they are stopped:
          `refloat run {{outputs.about.start}}={{targets.given_up.join(":")}}`.
          {{outputs.about.to_compare}} To give up that data, add `-p discard_data=true`
      - that: >-
          len(targets.survivors) <= 2
          or (empty(targets.uncompared) and len(targets.behind) < majority(len(targets.survivors)))
        message: >-
          survivors with older data could elect one of their own, and the newest writes would be lost. Older, or not
          compared: {{join(targets.behind)}}. {{outputs.about.to_compare}}
          Start those that are stopped, and name those that are older in `lost`
      - every:                 # for `still`
          hosts: "fenceable:!given_up"
          command: { script: raft.sh }
          parse: json
          timeout: 30s
          that: empty(result.value) or result.value.index <= (outputs.see.raft?.index ?? 0)
        message: a lost server has taken writes since its data was compared; run this again

  - id: lost-answers
    title: Does a lost server answer that cannot be fenced?
    require:
      - down: { hosts: "lost:!fenceable", ports: [ "{{outputs.server.rpc_address}}" ], from: [controller, survivors] }
        message: a lost server still answers, and cannot be fenced
