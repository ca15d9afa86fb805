runbook: @name@
title: Recover a cluster of @service@ that lost quorum
description: |
  For a service that uses HashiCorp's Raft library, which reads `raft/peers.json` at its start. The survivors become the
  whole cluster. Writes that reached only the lost servers are lost.
risk: destructive
include: raft/lost             # the parts named raft/… are built in; read them with: refloat show @name@ --full
lock: raft-{{targets.servers[0].name}}

params:
  servers: { type: hosts, default: @hosts@, description: "All servers, also those that are down" }
  lost: { type: hosts, of: @hosts@, description: Servers that failed for good }

vars:                          # change these to yours; an inventory can set them for each host
  service: { type: string, default: @service@ }
  process: { type: string, default: @service@, description: "The program, and its first argument if that matters" }
  service_user: { type: string, default: @service@ }
  data_dir: { type: path, default: /var/lib/@service@, description: "Has the file node-id and the folder raft" }
  raft_port: { type: int, default: 8300 }
  api_port: { type: int, default: 8500 }

rehearse:                      # for the nightly check: as if the last two were lost
  params: { lost: "servers[-2:-1]" }

defaults:
  sudo: true
  env: { RAFT_PROCESS: "{{vars.process}}" }

steps:
  - id: reach
    pick:
      up: { from: servers, reachable: true }
      fenceable: { from: lost, reachable: true, at_least: 0 }

  - id: see
    title: Read each server
    hosts: up
    gather: &readings
      node_id: { read: "{{vars.data_dir}}/node-id", optional: true }
      log: { raft_log: "{{vars.data_dir}}/raft", value: known(result) }
      runs: { command: { script: agents.sh }, parse: json, value: not empty(result.value) }
      leader:                  # ask your service for its leader's Raft address: "" if it has none, null if it is silent
        http: &leader "http://127.0.0.1:{{vars.api_port}}/v1/status/leader"
        parse: json
        value: known(result.body)
      service: { service: "{{vars.service}}", value: result.state, optional: true }
      data_kib:                # a folder that is partly unreadable still has a size
        command: size=$(du -sk {{vars.data_dir}}/ || true); size=${size%%[!0-9]*}; echo "${size:-0}"
        parse: int

  - id: describe
    title: Describe each server for the parts
    hosts: servers
    run_on: controller         # also those that cannot be reached
    steps:
      - id: server
        set:
          service: "{{vars.service}}"
          user: "{{vars.service_user}}"
          data_dir: "{{vars.data_dir}}"
          raft_dir: "{{vars.data_dir}}/raft"
          raft_files: [ "{{vars.data_dir}}/raft" ]   # what a fence moves aside
          has_service: '{{host.name in targets.up and outputs.see.service != "absent"}}'
          reading: { id: "{{outputs.see.node_id if host.name in targets.up else null}}" }   # its ID in peers.json
          node_id: "{{outputs.see.node_id if host.name in targets.up else null}}"
          rpc_address: "{{host.address}}:{{vars.raft_port}}"
          own_rpc_address: "{{null}}"   # the address in its own settings: with it, a lone survivor may have moved
          cluster: @service@
      - id: peer               # its ID in the Raft configuration
        set: { id: "{{outputs.server.node_id}}" }
      - id: reading
        set:
          name: "{{host.name}}"
          state: >-
            {{"silent" if host.name not in targets.up else "running" if outputs.see.leader != null
            else "hung" if outputs.see.runs else "stopped"}}
          id: "{{outputs.server.node_id}}"
          address: "{{outputs.server.rpc_address}}"
          leader: "{{outputs.see.leader}}"
          log: "{{outputs.see.log}}"
          obstacle: '{{"interrupted" if host.name in targets.up and outputs.see.log?.pending == true else null}}'

  - id: about                  # for their messages: name your runbooks that start servers and add them again
    set: { product: @service@, start: @area@/start -p stopped, rejoin: @area@/rejoin, to_compare: "" }

  - id: quorum
    title: Compare the servers
    quorum:
      servers: "{{targets.servers.map(h => h.outputs.reading)}}"
      lost: "{{targets.lost.map(h => h.name)}}"

  # The outage. Later steps ask it again.
  - id: lost-quorum
    title: Is there no leader?
    symptom:
      every:
        hosts: [ survivors, fenceable ]
        http: *leader
        parse: json
        optional: true         # a server that is down knows no leader
        that: empty(result.body)
      message: there is still a leader

  - include: raft/must-force         # are the survivors too few to elect one?
  - include: raft/may-force          # does peers.json fit the Raft configuration, and is the newest data kept?
  - include: raft/agree-to-force     # say what may be lost, and ask
  - include: raft/fence-reachable    # stop the lost servers for good: two clusters would both take writes

  - id: fence
    title: Fence the other lost servers when they come back
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: returned
        gather: *readings
      - id: kept
        run_on: newest
        gather: *readings
      - id: now
        title: Compare it with the cluster
        quorum:
          lost: [ "{{host.name}}" ]
          recovered_at: "{{targets.newest.one.outputs.see.log}}"
          servers:
            - name: "{{targets.newest.one.name}}"
              state: '{{"stopped" if outputs.kept.leader == null else "running"}}'
              address: "{{targets.newest.one.outputs.server.rpc_address}}"
              leader: "{{outputs.kept.leader}}"
              log: "{{outputs.kept.log}}"
            - name: "{{host.name}}"
              state: '{{"stopped" if outputs.returned.leader == null else "running"}}'
              address: "{{outputs.server.rpc_address}}"
              leader: "{{outputs.returned.leader}}"
              log: "{{outputs.returned.log}}"
      - id: has-no-vote
        title: Is it out of Raft?
        require:
          that: not empty(outputs.now.members) and host.name not in outputs.now.are.voters
          message: it may vote again, so stopping it could cost the quorum; remove it from the Raft configuration first
      - include: raft/may-fence
      - id: back
        set: { has_service: "{{true}}", service: "{{vars.service}}", raft_files: [ "{{vars.data_dir}}/raft" ] }
      - include: raft/stop-returned
      - include: raft/move-returned

  - include: raft/lost-is-down

  - id: recover
    title: Stop the survivors, write peers.json, start them
    on_failure: undo           # newest first
    steps:
      - include: raft/stop
      - include: raft/keep-copies
      - id: peers              # the ID and the address of each survivor
        title: Write peers.json
        hosts: survivors
        still: [ lost-is-down ]
        file:
          path: "{{outputs.server.raft_dir}}/peers.json"
          template: raft/survivors/peers.json.hbs
          validate: json
          owner: "{{outputs.server.user}}"
          mode: "0640"
          show_values: true
          identical: true
      - id: start
        title: Start the survivors
        hosts: survivors
        service: { name: "{{vars.service}}", state: started, wait: false }
        no_return: { path: "{{vars.data_dir}}/raft/peers.json", that: not result.exists }
      - id: leads
        title: Has each survivor read peers.json, and is there a leader?
        hosts: survivors
        wait:
          within: 60s
          hold: 2s
          until:
            - { path: "{{vars.data_dir}}/raft/peers.json", that: not result.exists }
            - { http: *leader, parse: json, that: not empty(result.body) }

  # The proof that it helped. Write to your service here, and read it back.
  - id: canary
    title: Write a test value
    hosts: newest
    http:
      url: "http://127.0.0.1:{{vars.api_port}}/v1/kv/refloat/canary?raw"
      method: PUT
      json: { run: "{{run.id}}" }
    done_when:
      http: "http://127.0.0.1:{{vars.api_port}}/v1/kv/refloat/canary?raw"
      optional: true
      that: '(result.body ?? "").contains(run.id)'
