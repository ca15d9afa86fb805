part: raft/may-force
description: |
  Refuses unless peers.json fits the Raft configuration and keeps the newest data, and each lost server is silent or can
  be fenced. Of the step `see`, it reads `data_kib`. The `log` of a `reading` has `from: api` where raft.sh answers.
needs: { parts: [ raft/must-force ], steps: [ server, reading, see ], targets: [ fenceable ] }
include: raft/copies

steps:
  - id: members
    title: Do the survivors fit the Raft configuration?
    require:
      - every:
          hosts: survivors
          that: host.name not in union(outputs.quorum.are.empty, outputs.quorum.are.damaged)
        message: a survivor's Raft log is empty or damaged, so there is nothing to recover from; name it in `lost`
      - differ: { hosts: survivors, value: outputs.server.node_id }
        message: two survivors have the same node-id
      - that: not empty(outputs.quorum.members)
        message: >-
          no survivor could show its Raft configuration; start {{outputs.about.product}} on one of them and run this
          again, but first remove raft/peers.json there if an interrupted run left one
      - every:
          hosts: survivors
          when: host.name in outputs.quorum.are.read
          that: outputs.reading.log.servers.map(s => s.address).same_set(outputs.quorum.members.map(s => s.address))
        message: >-
          the survivors have different Raft configurations; {{targets.newest.one.name}} has the newest data, so name
          those that differ from it in `lost`
      - every:                 # only a lone survivor can move without joining anybody
          hosts: survivors
          when: not empty(outputs.quorum.members)
          that: >-
            outputs.quorum.members.any(s => s.id == outputs.reading.id and s.address == outputs.server.rpc_address)
            or (len(targets.survivors) == 1 and not empty(outputs.server.own_rpc_address)
            and (params.allow_outsider or outputs.quorum.members.any(s => s.id == outputs.reading.id)))
        message: >-
          a survivor is not in the Raft configuration with this node-id and this rpc_address; give it its old ones back,
          or name it in `lost`. If it had left and is the only one with data, add `-p allow_outsider=true`
      - that: >-
          params.discard_data or targets.newest.one.vars.scale_up == ""
          or len(outputs.quorum.gone.filter(s => s.voter)) <= len(targets.remade)
        message: >-
          the StatefulSet was scaled down, and the claims of its other servers are still there. Scale it up, which loses
          nothing: `{{targets.newest.one.vars.scale_up}}`. To give up their data, add `-p discard_data=true`
      - that: >-
          len(outputs.quorum.gone.filter(s => s.voter).map(s => s.address).minus(params.unlisted))
          <= len(targets.remade)
        message: >-
          the Raft configuration has a server that is not in the inventory:
          {{join(outputs.quorum.gone.filter(s => s.voter).map(s => s.address))}}.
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
          disk: "{{dirname(vars.copies_at)}}"
          that: result.free_bytes > outputs.see.data_kib * 1024
        message: not enough disk space for the backup, which lies beside the data folder

  - id: keeps-newest
    title: Is the newest data kept?
    when: outputs.quorum.force.refused != "leader"   # with a leader, logs grow while they are read
    require:
      - that: outputs.quorum.force.refused != "unread"
        message: >-
          the Raft log of a survivor cannot be read, so it cannot be compared: start {{outputs.about.product}} there,
          or see `refloat diagnose`. {{outputs.about.to_compare}}
      - that: outputs.quorum.force.refused != "two_histories"
        message: >-
          {{join(outputs.quorum.causes.two_histories)}} and {{targets.newest.one.name}} have different histories;
          decide whose data stays, and name the others in `lost`
      - that: outputs.quorum.force.refused != "older_may_win"
        message: >-
          survivors with older data could elect one of their own, and the newest writes would be lost;
          {{targets.newest.one.name}} has those, so name the older ones in `lost`
      - that: outputs.quorum.force.refused in [null, "unread", "two_histories", "older_may_win"]
        message: >-
          a survivor must be repaired first, or a server may still run and cannot be asked; see `refloat diagnose`
      - that: params.discard_data or targets.lost.all(h => h.name not in outputs.quorum.force.gives_up)
        message: >-
          {{join(outputs.quorum.force.gives_up)}} can be reached, and may have newer data than the survivors. To keep
          it, take them out of `lost`, or start them if they are stopped:
          `refloat run {{outputs.about.start}}={{outputs.quorum.force.gives_up.join(":")}}`.
          {{outputs.about.to_compare}} To give up that data, add `-p discard_data=true`
      - that: params.discard_data or targets.lost.minus(targets.fenceable).all(h => h.vars.pod_state != "stopped")
        message: >-
          a pod in `lost` is only stopped: its node works, and its volume cannot be read. Mend it; `refloat diagnose`
          says what is wrong. To give up its data, add `-p discard_data=true`
      - every:                 # for `still`
          hosts: fenceable
          when: host.name not in outputs.quorum.force.gives_up
          raft_log: "{{outputs.server.raft_dir}}"
          that: result.state != "read" or result.index <= (outputs.reading.log?.index ?? 0)
        message: &has-written a lost server has taken writes since its data was compared; run this again
      - every:
          hosts: fenceable
          when: [ host.name not in outputs.quorum.force.gives_up, outputs.reading.log?.from == "api" ]
          command: { script: raft.sh }
          parse: json
          timeout: 30s
          that: empty(result.value) or result.value.index <= (outputs.reading.log?.index ?? 0)
        message: *has-written

  - id: lost-answers
    title: Does a lost server answer that cannot be fenced?
    require:
      - down:
          hosts: "lost:!fenceable:!in_pods"
          ports:               # a name in Raft may resolve only on the servers, or no longer
            - >-
              {{outputs.server.rpc_address if outputs.server.rpc_address.matches("^[0-9.]+:|]:")
              else concat(host.address, ":", last(outputs.server.rpc_address.split(":")))}}
          from: [ controller, survivors ]
        message: &answers a lost server still answers, and cannot be fenced
      - every:
          hosts: newest
          when: not empty(targets.in_pods)
          command:
            script: reach.sh
            args:
              - "2"
              - >-
                {{targets.in_pods.map(h => h.outputs.server.rpc_address
                if h.outputs.server.rpc_address.matches("^[0-9.]+:|]:")
                else concat(h.address, ":", last(h.outputs.server.rpc_address.split(":"))))
                .filter(place => place.matches("^[0-9.]+:|]:")).join(" ")}}
          parse: json
          that: empty(result.value.not_down)
        message: *answers
