part: nomad/fence
description: |
  The duty for each lost server that cannot be reached. Nomad gives such a server its vote again soon after it is back,
  so it leaves Raft before it is stopped. Needs raft/must-force or raft/compare-copies.
needs: { steps: [ server, see, about ], targets: [ lost, fenceable, newest ] }

steps:
  - id: kept-entries
    title: Note the checksums of the entries that are kept
    why: A server that comes back may have the only sound copy of one.
    hosts: newest
    when: len(targets.lost) > len(targets.fenceable)
    on_failure: continue       # the duty then compares positions alone
    gather:
      checksums:
        raft_log: { path: "{{outputs.server.raft_dir}}", checksums: true }
        value: known(result.checksums)
        optional: true

  - id: fence
    title: Fence the other lost servers when they come back
    why: They have old data. Once they are fenced, nomad/rejoin adds them again.
    hosts: "lost:!fenceable"
    reach: later
    steps:
      - id: returned
        title: Read its settings
        gather:
          it:
            settings:
              service: "{{outputs.server.service}}"
              program: nomad agent
              prefer: server
              files: [ -config ]
              switches: { server: [ -server, server.enabled ] }
              lists: { server_on: server.enabled }
              keys: { region: [ -region, region ] }
              paths: { server_dir: server.data_dir, data_dir: [ -data-dir, data_dir ] }
            value: known(result)

      - id: has
        set:                   # as nomad/server reads it
          region: '{{outputs.returned.it.values.region ?? "global"}}'
          folder: >-
            {{null if outputs.returned.it.values.server != true
            and not (outputs.returned.it.values.server_on ?? []).any(t => t in ["true", "1"])
            else outputs.returned.it.values.server_dir ?? (null if empty(outputs.returned.it.values.data_dir)
            else concat(outputs.returned.it.values.data_dir, "/server"))}}

      - id: joined
        title: Has nomad/rejoin brought it back since?
        gather:
          by:
            read: "{{outputs.has.folder ?? outputs.server.data_dir}}/refloat-joined"
            value: trim(result.value)
            optional: true
          id:
            read: "{{outputs.has.folder ?? outputs.server.data_dir}}/node-id"
            value: lower(trim(result.value))
            optional: true
          log:
            raft_log: { path: "{{outputs.has.folder ?? outputs.server.data_dir}}/raft", checksums: true }
            value: known(result)
            timeout: 2m

      - id: back
        set:
          id: '{{outputs.joined.id ?? "none"}}'
          service: >-
            {{(null if empty(outputs.has.folder) else outputs.returned.it.launch.service) ?? outputs.server.service}}
          raft_dir: "{{outputs.has.folder ?? outputs.server.data_dir}}/raft"
          installed: "{{not empty(outputs.has.folder) and not empty(outputs.returned.it.launch.supervisor)}}"
          in_charge: >-
            {{"a container" if not empty(outputs.returned.it.launch.container)
            else null if empty(outputs.has.folder) or outputs.returned.it.launch.running != true
            or outputs.returned.it.launch.supervisor in ["systemd", "runit", "openrc"]
            else outputs.returned.it.launch.supervisor ?? outputs.returned.it.launch.parent ?? "no service manager"}}
          is_old: '{{concat("run-", outputs.joined.by ?? "") < concat("run-", run.id)}}'   # IDs sort by time

      - id: old
        title: Fence it, unless it has joined since
        when: outputs.back.is_old
        env:                   # the API is asked on the survivor
          NOMAD_ADDR: "{{targets.newest.one.outputs.server.addr}}"
          NOMAD_CACERT: "{{targets.newest.one.outputs.server.ca}}"
          NOMAD_CLIENT_CERT: "{{targets.newest.one.outputs.server.cert}}"
          NOMAD_CLIENT_KEY: "{{targets.newest.one.outputs.server.key}}"
          NOMAD_TLS_SERVER_NAME: "{{targets.newest.one.outputs.server.tls_name}}"
        steps:
          - id: can-fence
            title: Can it be fenced?
            require:
              - that: empty(outputs.back.in_charge)
                message: Nomad runs under {{outputs.back.in_charge ?? ""}}; stop it by hand, and close the duty
              - that: outputs.returned.it.error == null or not empty(outputs.has.folder)
                message: >-
                  its settings cannot be read: {{outputs.returned.it.error ?? ""}}. Correct that, or fence it by hand
                  and close the duty
              - that: outputs.has.folder == null or outputs.has.region == outputs.server.cluster
                message: it is a Nomad server of another region; close the duty
              - that: empty(outputs.joined.log.unmounted)
                message: the volume for Nomad's data is not mounted; stop Nomad, and mount it
              - http: { api: nomad, path: /v1/operator/autopilot/health }
                from: newest
                that: result.status in [ 200, 429 ]
                within: 30s
                message: the survivors have no leader, so this server may have the best copy; see `refloat diagnose`

          - id: seen
            title: Ask the leader for its servers
            gather:
              all:
                http: &health { api: nomad, path: /v1/operator/autopilot/health, ok_status: [ 200, 429 ] }
                from: newest
                parse: json
                value: result.body.Servers
          - id: entries
            for_each: outputs.seen.all
            set:
              one: { id: "{{item.ID}}", address: "{{item.Address}}", voter: "{{item.Voter}}" }
          - id: others-now
            for_each: outputs.seen.all.filter(s => s.ID != outputs.back.id)
            set:
              reading:
                name: "{{item.ID}}"
                id: "{{item.ID}}"
                state: '{{"running" if item.Healthy else "silent"}}'
                leader: &leader "{{outputs.seen.all.find(s => s.Leader)?.ID}}"
                log: { term: "{{item.LastTerm}}", index: "{{item.LastIndex}}", servers: "{{outputs.entries.one}}" }
          - id: itself-now
            set:               # one that does not follow the leader is judged by its log
              name: "{{host.name}}"
              id: "{{outputs.back.id}}"
              state: >-
                {{"running" if outputs.seen.all.any(s => s.ID == outputs.back.id and s.Healthy) else "stopped"}}
              leader: *leader
              log: "{{outputs.joined.log}}"
              checksums: "{{outputs.joined.log?.checksums}}"
          - id: now
            quorum:
              servers: "{{union(outputs.others-now.reading ?? [], [outputs.itself-now])}}"
              lost: [ "{{host.name}}" ]
              recovered_at: "{{targets.newest.one.outputs.see.raft}}"
              recovered_checksums: "{{known(targets.newest.one.outputs.kept-entries.checksums)}}"
          - id: configuration
            title: Read the survivor's Raft configuration
            run_on: newest
            gather:
              log: { raft_log: "{{targets.newest.one.outputs.server.raft_dir}}", value: known(result), optional: true }
          - id: went-on
            title: Has the cluster gone on without it?
            when: [ empty(outputs.now.fence.refused), outputs.now.leader != host.name ]
            require:
              that: >-
                not (outputs.configuration.log?.servers ?? []).any(s => s.id == outputs.back.id)
                or (outputs.configuration.log?.since ?? 0) > (targets.newest.one.outputs.see.raft?.index ?? 0)
              message: >-
                the cluster still has its old Raft configuration, so the recovery did not take place or was overrun;
                see `refloat diagnose`, and close this duty
          - include: raft/may-fence

          - id: leave
            title: Stop it while it has no vote
            why: The autopilot can give a vote to a server that has just stopped. That server then has to run once more.
            repeat:
              at_most: 4
              until:
                - http: *health
                  from: newest
                  parse: json
                  that: &is-away result.body.Servers.all(s => s.ID != outputs.back.id or not s.Healthy)
                  within: 15s
                - &has-no-vote
                  http: &raft { api: nomad, path: /v1/operator/raft/configuration }
                  from: newest
                  parse: json
                  that: &no-vote result.body.Servers.all(s => s.ID != outputs.back.id or not s.Voter)
            steps:
              - id: once-more
                when: [ index > 0, outputs.back.installed ]
                service: { name: "{{outputs.back.service}}", state: started, wait: false }
              - &remove
                id: fence-vote
                title: Take it out of Raft if it has rejoined
                run_on: newest
                timeout: 20s
                retry: { attempts: 4, delay: 1s }   # it may join just after it was removed
                undo: none
                http:          # the leader may have removed it already
                  api: nomad
                  path: /v1/operator/raft/peer?id={{outputs.back.id}}
                  method: DELETE
                  ok_status: [ 200, 500 ]
                done_when:
                  - { http: *health, parse: json, that: result.body.Servers.all(s => s.ID != outputs.back.id) }
                  - { http: *raft, parse: json, that: result.body.Servers.all(s => s.ID != outputs.back.id) }
              - id: halt
                when: outputs.back.installed
                service: { name: "{{outputs.back.service}}", state: stopped, kill_after: 2s }

          - <<: *remove
            id: vote-again
            title: Take it out again if it has rejoined since an earlier try
            why: A duty that is tried again does not repeat its changes.
            done_when: [ { http: *health, parse: json, that: *is-away }, { http: *raft, parse: json, that: *no-vote } ]
          - id: has-left
            title: Is it without a vote?
            require:
              <<: *has-no-vote
              message: >-
                it votes again; run `nomad operator raft remove-peer -peer-id {{outputs.back.id}}`, stop Nomad there at
                once, and try this duty again

          - include: raft/fence-late
