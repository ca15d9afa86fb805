part: vault/fence-later
description: |
  The duty for the `lost` servers that cannot be reached. The step `forced` has the `term` and `index` of the copy that
  is kept, and the `ids` and `peers` that the old cluster had.
needs: { steps: [ server, about, forced ], targets: [ fenceable, newest ] }

steps:
  - id: kept-entries
    title: Note the checksums of the entries that are kept
    why: A server that comes back may have the only sound copy of one.
    hosts: newest
    when: len(targets.lost) > len(targets.fenceable)
    gather:
      checksums:
        raft_log:
          path: "{{outputs.server.raft_dir}}"
          state_file: "{{outputs.server.data_dir}}/vault.db"
          checksums: true
        value: known(result.checksums)
        optional: true

  - id: fence
    title: Fence the other lost servers when they come back
    why: They have old data, and must not be unsealed. Once they are fenced, vault/rejoin adds them again.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: returned
        title: Read its settings and its Raft data
        hosts: "lost:!fenceable"
        use: { runbook: vault/server, params: { hosts: servers, table: false } }

      - id: kept
        title: Read the survivor
        run_on: newest
        env:
          VAULT_ADDR: "{{targets.newest.one.outputs.server.http_addr}}"
          VAULT_CACERT: "{{null}}"
          VAULT_SKIP_VERIFY: "true"   # the request has no secret, and does not leave the host
          VAULT_CLIENT_CERT: "{{targets.newest.one.outputs.server.cert}}"
          VAULT_CLIENT_KEY: "{{targets.newest.one.outputs.server.key}}"
        gather:
          status:
            http:
              api: vault
              path: /v1/sys/internal/ui/mounts
              headers:
                { X-Vault-Token: "{{null}}", X-Forwarded-For: "{{targets.newest.one.outputs.server.forwarded_for}}" }
            value: result.status
            optional: true
          active:
            http:
              api: vault
              path: /v1/sys/leader
              headers: { X-Forwarded-For: "{{targets.newest.one.outputs.server.forwarded_for}}" }
              ok_status: [ 200, 500, 503 ]
            parse: json
            value: result.body?.leader_cluster_address ?? ""
            optional: true
          raft:
            raft_log:
              path: "{{targets.newest.one.outputs.server.raft_dir}}"
              state_file: "{{targets.newest.one.outputs.server.data_dir}}/vault.db"
            value: result if result.state == "read" else null

      - id: back
        set:
          service: "{{outputs.returned.service}}"
          installed: "{{outputs.returned.running or not empty(outputs.returned.manager)}}"
          raft_dir: "{{outputs.returned.raft_dir}}"
          led: >-              # a survivor that the lost servers have taken over may never serve by itself again
            {{outputs.kept.status == 200
            and (not empty(outputs.kept.active) or targets.newest.one.outputs.server.redacted)
            and targets.lost.all(h => not outputs.kept.active.ends_with(concat("/", h.outputs.server.rpc_address)))}}
          member: >-
            {{(outputs.kept.raft?.servers ?? []).any(s => s.id == outputs.returned.node_id
            or s.address in [outputs.server.rpc_address, outputs.returned.rpc_address])}}
          foreign: >-          # it counts none of the servers that the cluster had
            {{not empty(outputs.returned.ids) and outputs.returned.copy.servers.all(s =>
            s.id not in outputs.forced.ids and s.address not in outputs.forced.peers)}}

      - id: went-on
        title: Has the cluster gone on without it?
        require:
          - that: not empty(outputs.kept.raft?.servers)
            message: >-
              the survivor has no Raft data that can be read, so this server may have the best copy;
              run `refloat diagnose`
          - that: not outputs.back.member or outputs.kept.raft.since > outputs.forced.index
            message: >-
              the survivor still has the old Raft configuration, which counts this server; run `refloat diagnose`, and
              close this duty if the old cluster is to stay. If that has taken over a survivor which had recovered, the
              survivor's data may mix both histories: replace it by vault/rejoin with discard_data=true

      - id: other-cluster
        when: outputs.back.foreign
        note: "{{host.name}} is a server of another cluster, and stays as it is."

      - id: outsider           # one that has joined since, empty, stays
        when: not outputs.back.member and not outputs.back.foreign
        steps:
          - id: its-entries
            title: Read the checksums of its entries
            gather:
              checksums:
                raft_log:
                  path: "{{outputs.back.raft_dir}}"
                  state_file: &late "{{outputs.returned.data_dir}}/vault.db"
                  checksums: true
                value: known(result.checksums)
                optional: true
          - id: now
            quorum:            # the survivor stands for its leader
              servers:
                - name: "{{host.name}}"
                  state: stopped
                  log: "{{outputs.returned.copy}}"
                  checksums: "{{outputs.its-entries.checksums}}"
                - name: "{{targets.newest.one.name}}"
                  state: running
                  id: "{{targets.newest.one.outputs.server.node_id}}"
                  leader: "{{targets.newest.one.outputs.server.node_id if outputs.back.led else null}}"
                  log: "{{outputs.kept.raft}}"
              lost: [ "{{host.name}}" ]
              recovered_at: { term: "{{outputs.forced.term}}", index: "{{outputs.forced.index}}" }
              recovered_checksums: "{{targets.newest.one.outputs.kept-entries.checksums}}"
          - include: raft/may-fence
          - include: raft/fence-late
          - id: late-state
            move:
              from: *late
              to: "{{outputs.returned.data_dir}}/vault.db.fenced-{{run.id}}"
            done_when: { path: *late, that: not result.exists }
          - id: late-gone
            title: Was that its data?
            require:
              - that: empty(outputs.returned.unread) or empty(outputs.returned.settings_trouble)
                message: >-
                  Vault is stopped, but its data may lie elsewhere: {{outputs.returned.unread ?? ""}}. Repair that, or
                  move vault.db and raft aside and close this duty
              - raft_log: { path: "{{outputs.back.raft_dir}}", state_file: *late }
                that: result.state == "empty"
                message: Vault is stopped, but its data is out of reach; mount its volume, and run this duty again
