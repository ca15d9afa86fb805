part: consul/fence
description: |
  Stops and disables Consul on the `lost` servers and moves their Raft data aside: now where they can be reached, and as
  a duty elsewhere. It follows raft/may-force or raft/safe-to-force.
needs: { parts: [ consul/no-quorum ], steps: [ about ], targets: [ newest ] }

steps:
  - include: raft/fence-now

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
    why: They have old data. Once they are fenced, consul/failed-server-rejoin adds them again.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: returned
        title: Read its settings
        gather:
          found:
            settings:
              service: "{{outputs.server.service}}"
              program: consul agent
              files: [ -config-file, -config-dir ]
              default_files: [ /etc/consul.d ]
              inline: [ -hcl ]
              prefer: server
              switches:
                server: [ -server, server ]
                observer: [ -read-replica, -non-voting-server, read_replica, non_voting_server ]
              keys: { node_name: [ -node, node_name ], datacenter: [ -datacenter, datacenter ] }
              paths: { data_dir: [ -data-dir, data_dir ] }
            value: known(result)
          service: { service: "{{outputs.server.service}}", value: result.state, optional: true }
      - id: back
        set:
          installed: '{{outputs.returned.found.launch.running == true or outputs.returned.service != "absent"}}'
          service: "{{outputs.returned.found.launch.service ?? outputs.server.service}}"
          raft_dir: "{{outputs.returned.found.values.data_dir ?? outputs.server.data_dir}}/raft"
          is_read: "{{outputs.returned.found.error == null and not empty(outputs.returned.found.values.data_dir)}}"
      - id: copy
        title: Read its Raft state
        gather:
          said: &stats { command: { script: raft.sh }, parse: json, timeout: 1m }
          log: { raft_log: { path: "{{outputs.back.raft_dir}}", checksums: true }, value: known(result) }
          id: { read: "{{dirname(outputs.back.raft_dir)}}/node-id", optional: true }
          joined: { read: "{{dirname(outputs.back.raft_dir)}}/refloat-joined", optional: true }
      - id: cluster
        title: Read the cluster from the survivor
        run_on: newest
        env: &survivor
          PATH: "{{targets.newest.one.outputs.server.path}}"
          CONSUL_HTTP_ADDR: "{{targets.newest.one.outputs.server.http_addr}}"
          CONSUL_CACERT: "{{targets.newest.one.outputs.server.ca}}"
          CONSUL_CAPATH: "{{targets.newest.one.outputs.server.ca_path}}"
          CONSUL_CLIENT_CERT: "{{targets.newest.one.outputs.server.cert}}"
          CONSUL_CLIENT_KEY: "{{targets.newest.one.outputs.server.key}}"
          CONSUL_TLS_SERVER_NAME: "{{targets.newest.one.outputs.server.tls_server_name}}"
        gather:
          said: *stats
          log: { raft_log: "{{targets.newest.one.outputs.server.raft_dir}}", value: known(result), optional: true }
      - id: others
        title: Which of its members answer?
        run_on: newest
        gather:
          ports:
            command:
              script: reach.sh
              args: [ "2", '{{(outputs.cluster.said?.servers ?? []).map(s => s.address).join(" ")}}' ]
            parse: json
      - id: now
        title: Compare it with the cluster
        quorum:
          lost: [ "{{host.name}}" ]
          recovered_at: "{{targets.newest.one.outputs.see.raft}}"
          recovered_checksums: "{{known(targets.newest.one.outputs.kept-entries.checksums)}}"
          servers:
            - name: "{{targets.newest.one.name}}"
              state: '{{"stopped" if empty(outputs.cluster.said) else "running"}}'
              id: "{{targets.newest.one.outputs.peer.id}}"
              address: "{{targets.newest.one.outputs.server.rpc_address}}"
              leader: "{{outputs.cluster.said?.leader}}"
              log: "{{outputs.cluster.said}}"
              ports: "{{outputs.others.ports}}"
            - name: "{{host.name}}"
              state: '{{"stopped" if empty(outputs.copy.said) else "running"}}'
              role: >-
                {{"outsider" if lower(outputs.returned.found.values.datacenter ?? ("dc1" if outputs.back.is_read
                else targets.newest.one.outputs.server.datacenter)) != targets.newest.one.outputs.server.datacenter
                or (outputs.back.is_read and outputs.returned.found.values.server != true)
                else "observer" if outputs.returned.found.values.observer == true else null}}
              id: "{{outputs.copy.id}}"
              address: "{{outputs.server.rpc_address}}"
              leader: "{{outputs.copy.said?.leader}}"
              log: "{{outputs.copy.log if empty(outputs.copy.said) else outputs.copy.said}}"
              checksums: "{{outputs.copy.log?.checksums}}"
      - id: old
        title: Fence it, unless a later run has made it a member
        when: >-               # IDs sort by time
          concat("run-", outputs.copy.joined ?? "") < concat("run-", run.id)
          or not (outputs.cluster.said?.servers ?? []).any(s => s.id == outputs.copy.id)
        steps:
          - id: is-ours
            title: Is it a server of this datacenter, with its data in place?
            require:
              - that: host.name in outputs.now.fence.hosts
                message: >-
                  it is a client agent, a read replica or of another datacenter, and needs no fence; close this duty
              - volume: "{{dirname(outputs.back.raft_dir)}}"
                that: empty(known(result.unmounted))
                message: >-
                  the volume with its old data is not mounted; stop Consul there, mount it, and try this duty again
          - id: went-on
            title: Has the cluster gone on without it?
            when: [ empty(outputs.now.fence.refused), outputs.now.leader != host.name ]
            require:
              that: >-
                not (outputs.cluster.log?.servers ?? []).any(s => s.id == outputs.copy.id)
                or (outputs.cluster.log?.since ?? 0) > (targets.newest.one.outputs.see.raft?.index ?? 0)
              message: >-
                the cluster still has its old Raft configuration, so the recovery did not take place or was overrun;
                see `refloat diagnose`, and close this duty
          - include: raft/may-fence
          - id: stays-healthy
            title: Do the healthy voters that stay outnumber the unhealthy ones?
            require:
              every:
                hosts: newest
                when: outputs.peer.protocol == 3   # the autopilot has no health for protocol 2
                http: { api: consul, path: /v1/operator/autopilot/health }
                parse: json
                that: >-
                  result.status in [200, 429] and
                  len(result.body.Servers.filter(s => s.Voter and s.Healthy).map(s => s.Address)
                  .minus(targets.lost.map(s => s.outputs.server.rpc_address)))
                  > len(result.body.Servers.filter(s => s.Voter and not s.Healthy))
              message: without it the cluster would lose its quorum; repair or remove the unhealthy servers first
          - &remove
            id: fence-vote
            title: Take a lost server that has rejoined out of Raft
            why: Stopping a voter could cost the survivors their quorum.
            timeout: 40s
            retry: { attempts: 3, delay: 1s }   # it may join just after it was removed
            run_on: newest
            env: &lost
              <<: *survivor
              NODE: >-
                {{outputs.returned.found.values.node_name
                ?? (outputs.returned.found.hostname if outputs.back.is_read else null) ?? outputs.server.node_name}}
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
          - id: leave
            title: Stop it while it has no vote
            why: Consul can add it again, and give it a vote just after it has stopped. Then it has to run once more.
            when: outputs.back.installed
            repeat:
              at_most: 4
              delay: 100ms
              until: { that: outputs.forget.value == true, message: it has got a vote again after each removal }
            steps:
              - id: once-more
                when: index > 0
                service: { name: "{{outputs.back.service}}", state: started, wait: false }
              - { <<: *remove, id: vote-again, when: index > 0, retry: { attempts: 10, delay: 1s } }
              - id: halt
                service: { name: "{{outputs.back.service}}", state: stopped, enabled: false, kill_after: 2s }
              - id: forget
                title: Keep the leader from adding it again
                run_on: newest
                env: *lost
                run: { script: forget.sh, idempotent: true }
                parse: bool
          - include: raft/fence-late
          - <<: *remove
            id: late-vote
            title: Take it out of Raft if it joined just before it stopped

  - include: raft/fence-holds
