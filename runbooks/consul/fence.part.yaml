part: consul/fence
description: |
  Stops and disables Consul on the `lost` servers and moves their Raft data aside: now where they can be reached, and as
  a duty elsewhere. Needs consul/no-quorum and raft/safe-to-force.

steps:
  - include: raft/fence-now

  - id: fence
    title: Fence the other lost servers when they come back
    why: They have old data. Once they are fenced, consul/failed-server-rejoin adds them again.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: returned
        title: Read its settings
        gather:
          found:
            command: { script: server.sh, args: [ "{{outputs.server.service}}", "{{host.address}}" ] }
            parse: json
            timeout: 30s
          service: { service: "{{outputs.server.service}}", value: result.state, optional: true }
      - id: keeps-quorum
        title: Does the cluster work without it?
        require:
          - every:
              hosts: newest
              http: { api: consul, path: /v1/status/leader }
              parse: json
              optional: true
              that: not empty(result.body)
            message: >-
              the survivors have no leader, so this server may have the best copy of the data; recover the cluster first
          - every:             # the healthy voters that stay must outnumber the unhealthy ones
              hosts: newest
              when: outputs.peer.protocol == 3
              http: { api: consul, path: /v1/operator/autopilot/health }
              parse: json
              that: >-
                result.status in [200, 429] and
                len(result.body.Servers.filter(s => s.Voter and s.Healthy).map(s => s.Address)
                .minus(targets.lost.map(s => s.outputs.server.rpc_address)))
                > len(result.body.Servers.filter(s => s.Voter and not s.Healthy))
            message: &quorum without it the cluster would lose its quorum; repair or remove the unhealthy servers first
          - every:             # the same by gossip: the autopilot has no health for protocol 2
              hosts: newest
              when: outputs.peer.protocol == 2
              command: |
                members=$(consul members -status=alive)
                peers=$(consul operator raft list-peers)
                echo address alive
                printf '%s\n\n%s\n' "$members" "$peers" |
                  awk '!NF { raft = 1 } !raft { alive[$1] }
                    raft && $5 == "true" { print $3, ($1 in alive) ? "yes" : "no" }'
              parse: table
              timeout: 30s
              that: >-
                len(result.value.filter(s => s.alive == "yes").map(s => s.address)
                .minus(targets.lost.map(s => s.outputs.server.rpc_address)))
                > len(result.value.filter(s => s.alive == "no"))
            message: *quorum
      - id: fence-vote
        title: Take a lost server that has rejoined out of Raft
        why: >-
          Stopping a voter could cost the survivors their quorum. Consul also gives a vote to a server that has just
          stopped.
        timeout: 40s
        retry: { attempts: 3, delay: 1s }   # it may join just after it was removed
        run_on: newest
        env:                   # the survivor's, where it runs
          PATH: "{{targets.newest.one.outputs.server.path}}"
          CONSUL_HTTP_ADDR: "{{targets.newest.one.outputs.server.http_addr}}"
          CONSUL_CACERT: "{{targets.newest.one.outputs.server.ca}}"
          CONSUL_CAPATH: "{{targets.newest.one.outputs.server.ca_path}}"
          CONSUL_CLIENT_CERT: "{{targets.newest.one.outputs.server.cert}}"
          CONSUL_CLIENT_KEY: "{{targets.newest.one.outputs.server.key}}"
          CONSUL_TLS_SERVER_NAME: "{{targets.newest.one.outputs.server.tls_server_name}}"
          NODE: "{{outputs.returned.found?.node_name ?? outputs.server.node_name}}"
          ADDRESS: "{{outputs.server.rpc_address}}"
        run: |
          peers=$(consul operator raft list-peers)
          for address in $(echo "$peers" | awk '$1 == ENVIRON["NODE"] || $3 == ENVIRON["ADDRESS"] { print $3 }'); do
            consul operator raft remove-peer -address="$address" || true   # `done_when` checks the result
          done
        done_when:
          command: |
            peers=$(consul operator raft list-peers)
            echo "$peers" | awk '$1 == ENVIRON["NODE"] || $3 == ENVIRON["ADDRESS"] { exit 1 }'
          timeout: 30s
      - id: back
        set:
          installed: '{{outputs.returned.found.running or outputs.returned.service != "absent"}}'
          service: "{{outputs.returned.found?.service ?? outputs.server.service}}"
          raft_dir: "{{outputs.returned.found?.data_dir ?? outputs.server.data_dir}}/raft"
      - include: raft/fence-late

  - include: raft/lost-is-down
