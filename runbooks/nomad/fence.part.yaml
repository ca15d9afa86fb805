part: nomad/fence
description: |
  The duty for each lost server that cannot be reached. Nomad gives such a server its vote again soon after it is back,
  so it leaves Raft before it is stopped. Needs raft/compare-copies.

steps:
  - id: fence
    title: Fence the other lost servers when they come back
    why: They have old data. Once they are fenced, nomad/rejoin adds them again.
    hosts: "lost:!fenceable"
    reach: later
    steps:
      - id: returned
        title: Read its settings
        gather:
          found: { command: { script: server.sh, args: [ "{{outputs.server.service}}" ] }, parse: json, timeout: 1m }

      - id: back
        set:
          id: '{{outputs.returned.found?.node_id ?? "none"}}'
          service: "{{outputs.returned.found?.service ?? outputs.server.service}}"
          raft_dir: "{{outputs.returned.found?.data_dir ?? outputs.server.data_dir}}/raft"
          installed: "{{not empty(outputs.returned.found?.log)}}"

      - id: keeps-quorum
        title: Does the cluster work without it?
        require:
          - that: empty(outputs.returned.found?.in_charge)
            message: Nomad runs under {{outputs.returned.found?.in_charge ?? ""}}; stop it by hand, and close the duty
          - every:             # the healthy voters that stay must outnumber the unhealthy ones
              hosts: newest
              http: &health { api: nomad, path: /v1/operator/autopilot/health, ok_status: [ 200, 429 ] }
              parse: json
              that: >-
                len(result.body.Servers.filter(s => s.Voter and s.Healthy).map(s => s.Address)
                .minus(targets.lost.map(h => h.outputs.server.rpc_address)))
                > len(result.body.Servers.filter(s => s.Voter and not s.Healthy))
            within: 30s
            message: >-
              the survivors have no leader or too few healthy voters, so this server may have the best copy of the data;
              see `refloat diagnose`

      - id: leave
        title: Stop it while it has no vote
        why: The autopilot can give a vote to a server that has just stopped. That server then has to run once more.
        env:                   # the API is asked on the survivor
          NOMAD_ADDR: "{{targets.newest.one.outputs.server.addr}}"
          NOMAD_CACERT: "{{targets.newest.one.outputs.server.ca}}"
          NOMAD_CLIENT_CERT: "{{targets.newest.one.outputs.server.cert}}"
          NOMAD_CLIENT_KEY: "{{targets.newest.one.outputs.server.key}}"
          NOMAD_TLS_SERVER_NAME: "{{targets.newest.one.outputs.server.tls_name}}"
        repeat:
          at_most: 4
          until:
            - http: *health
              from: newest
              parse: json
              that: result.body.Servers.all(s => s.ID != outputs.back.id or not s.Healthy)
              within: 15s
            - http: &raft { api: nomad, path: /v1/operator/raft/configuration }
              from: newest
              parse: json
              that: result.body.Servers.all(s => s.ID != outputs.back.id or not s.Voter)
        steps:
          - id: once-more
            when: [ index > 0, outputs.back.installed ]
            service: { name: "{{outputs.back.service}}", state: started, wait: false }
          - id: fence-vote
            title: Take it out of Raft if it has rejoined
            run_on: newest
            timeout: 20s
            retry: { attempts: 4, delay: 1s }   # it may join just after it was removed
            undo: none
            http:              # the leader may have removed it already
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

      - include: raft/fence-late
