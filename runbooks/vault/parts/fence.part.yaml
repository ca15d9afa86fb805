part: vault/fence
description: |
  Stops and disables Vault on the `lost` servers and moves their data aside: now where they can be reached, and as a
  duty elsewhere. vault.db goes with the folder `raft`, since it has the old members too.
needs: { steps: [ server, see, about, lost-quorum, keeps-newest ], targets: [ fenceable, newest ] }

steps:
  - include: raft/fence-now

  - id: fence-state
    hosts: fenceable
    move:
      from: &db "{{outputs.server.data_dir}}/vault.db"
      to: "{{outputs.server.data_dir}}/vault.db.fenced-{{run.id}}"
    done_when: { path: *db, that: not result.exists }

  - id: fence
    title: Fence the other lost servers when they come back
    why: They have old data, and must not be unsealed. Once they are fenced, vault/rejoin adds them again.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: returned
        title: Read its settings
        gather:
          it:
            settings:
              service: "{{outputs.server.service}}"
              program: [ vault server, bao server ]
              files: [ -config ]
              default_files: [ /etc/vault.hcl, /etc/vault.d, /etc/openbao ]
              keys:
                node_id: [ $BAO_RAFT_NODE_ID, $VAULT_RAFT_NODE_ID, storage.raft.node_id, backend.raft.node_id ]
                cluster_addr: [ $BAO_CLUSTER_ADDR, $VAULT_CLUSTER_ADDR, storage.raft.cluster_addr, cluster_addr ]
              paths: { data_dir: [ $BAO_RAFT_PATH, $VAULT_RAFT_PATH, storage.raft.path, backend.raft.path ] }
            value: known(result)

      - id: known
        set:
          address: '{{last((outputs.returned.it.values.cluster_addr ?? "/").split("://")).replace("/", "")}}'
          data_dir: >-
            {{outputs.server.data_dir if outputs.server.data_dir_given
            else outputs.returned.it.values.data_dir ?? outputs.server.data_dir}}

      - id: its
        title: Read its Raft data
        gather:
          log:
            raft_log: { path: "{{outputs.known.data_dir}}/raft", state_file: "{{outputs.known.data_dir}}/vault.db" }
            value: known(result)

      - id: kept
        title: Read the Raft data of the survivor
        why: Its disk is asked, since lost servers that have unsealed themselves keep it from leading.
        run_on: newest
        gather:
          raft:
            raft_log:
              path: "{{targets.newest.one.outputs.server.raft_dir}}"
              state_file: "{{targets.newest.one.outputs.server.data_dir}}/vault.db"
            value: result if result.state == "read" else null

      - id: back
        set:
          service: "{{outputs.returned.it.launch.service ?? outputs.server.service}}"
          installed: "{{outputs.returned.it.launch.found ?? true}}"
          data_dir: "{{outputs.known.data_dir}}"
          raft_dir: "{{outputs.known.data_dir}}/raft"
          member: >-
            {{(outputs.kept.raft?.servers ?? []).any(s => s.id == outputs.returned.it.values.node_id
            or s.address in [outputs.server.rpc_address, outputs.known.address])}}
          foreign: >-          # it counts none of the servers that the cluster had
            {{not empty(outputs.its.log.servers) and outputs.its.log.servers.all(s =>
            s.id not in targets.newest.one.outputs.server.ids
            and s.address not in targets.newest.one.outputs.server.peers)}}

      - id: went-on
        title: Has the cluster gone on without it?
        require:
          - that: not empty(outputs.kept.raft?.servers)
            message: >-
              the survivor has no Raft data that can be read, so this server may have the best copy;
              run `refloat diagnose`
          - that: not outputs.back.member or outputs.kept.raft.since > targets.newest.one.outputs.server.raft.index
            message: >-
              the survivor still has the old Raft configuration, which counts this server; run `refloat diagnose`, and
              close this duty if the old cluster is to stay

      - id: other-cluster
        when: outputs.back.foreign
        note: "{{host.name}} is a server of another cluster, and stays as it is."

      - id: outsider           # one that has joined since, empty, stays
        when: not outputs.back.member and not outputs.back.foreign
        steps:
          - id: now
            quorum:            # the survivor stands for the leader: with auto-unseal, this server may depose it
              servers:
                - { name: "{{host.name}}", state: stopped, log: "{{outputs.its.log}}" }
                - name: "{{targets.newest.one.name}}"
                  state: running
                  id: "{{targets.newest.one.outputs.server.node_id}}"
                  leader: "{{targets.newest.one.outputs.server.node_id}}"
                  log: "{{outputs.kept.raft}}"
              lost: [ "{{host.name}}" ]
              recovered_at:
                term: "{{targets.newest.one.outputs.server.raft.term}}"
                index: "{{targets.newest.one.outputs.server.raft.index}}"
          - include: raft/may-fence
          - include: raft/fence-late
          - id: late-state
            move:
              from: &late "{{outputs.back.data_dir}}/vault.db"
              to: "{{outputs.back.data_dir}}/vault.db.fenced-{{run.id}}"
            done_when: { path: *late, that: not result.exists }
          - id: late-gone
            title: Was that its data?
            require:
              - that: >-
                  outputs.returned.it.error == null or not empty(outputs.returned.it.values.data_dir)
                  or outputs.server.data_dir_given
                message: >-
                  Vault is stopped, but its data may lie elsewhere: {{outputs.returned.it.error}}. Repair that, or move
                  vault.db and raft aside and close this duty
              - raft_log: { path: "{{outputs.back.raft_dir}}", state_file: *late }
                that: result.state == "empty"
                message: Vault is stopped, but its data is out of reach; mount its volume, and run this duty again

  - include: raft/lost-is-down
