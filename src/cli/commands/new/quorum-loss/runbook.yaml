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
  env: { RAFT_PROCESS: "{{vars.process}}", RAFT_DIR: "{{vars.data_dir}}/raft" }

steps:
  - id: reach
    pick:
      up: { from: servers, reachable: true }

  - id: own
    title: Read the ID of each server
    hosts: up
    gather:
      node_id: { read: "{{vars.data_dir}}/node-id", optional: true }
      has_data: { path: "{{vars.data_dir}}/raft", value: result.exists, optional: true }

  - id: describe
    title: What the parts need to know of each server
    hosts: servers
    run_on: controller         # also of those that cannot be reached
    steps:
      - id: server
        set:
          service: "{{vars.service}}"
          user: "{{vars.service_user}}"
          data_dir: "{{vars.data_dir}}"
          raft_dir: "{{vars.data_dir}}/raft"
          node_id: "{{outputs.own.node_id}}"
          rpc_address: "{{host.address}}:{{vars.raft_port}}"
          own_rpc_address: "{{null}}"   # the address in its own settings: with it, a lone survivor may have moved
          has_data: "{{outputs.own.has_data}}"
          cluster: @service@

  - id: about                  # for their messages: name your runbooks that start servers and add them again
    set: { product: @service@, start: @area@/start -p stopped, rejoin: @area@/rejoin, to_compare: "" }

  - include: raft/read-copies        # read each server's Raft state from its disk
  - include: raft/compare-copies     # pick the survivor with the newest data

  # The outage. Ask your service for its leader here.
  - id: lost-quorum
    title: Is there no leader?
    symptom:
      every:
        hosts: [ survivors, fenceable ]
        http: &leader "http://127.0.0.1:{{vars.api_port}}/v1/status/leader"
        parse: json
        optional: true         # a server that is down knows no leader
        that: empty(result.body)
      message: there is still a leader

  - include: raft/minority           # are the survivors too few to elect one?
  - include: raft/safe-to-force      # does peers.json fit the Raft configuration, and is the newest data kept?
  - include: raft/confirm-loss       # say what may be lost, and ask
  - include: raft/fence-now          # stop the lost servers for good: two clusters would both take writes

  - id: fence
    title: Fence the other lost servers when they come back
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: keeps-quorum
        require:
          every: { hosts: newest, http: *leader, parse: json, that: not empty(result.body) }
          message: the survivors have no leader, so this server may have the best copy; recover the cluster first
      - include: raft/not-needed
      - id: back
        set: { installed: "{{true}}", service: "{{vars.service}}", raft_dir: "{{vars.data_dir}}/raft" }
      - include: raft/fence-late

  - include: raft/lost-is-down

  - id: recover
    title: Stop the survivors, write peers.json, start them
    on_failure: undo           # newest first
    steps:
      - include: raft/stop
      - { include: raft/backup, hosts: newest }
      - include: raft/write-peers
      - id: start
        hosts: survivors
        service: { name: "{{vars.service}}", state: started, wait: false }
        no_return: { path: &peers "{{vars.data_dir}}/raft/peers.json", that: not result.exists }
      - id: leads
        title: Has each survivor read peers.json, and is there a leader?
        hosts: survivors
        wait:
          within: 60s
          hold: 2s
          until:
            - { path: *peers, that: not result.exists }
            - { http: *leader, parse: json, that: not empty(result.body) }

  # The proof that it helped. Write to your service here, and read it back.
  - id: canary
    title: Write a test value
    hosts: newest
    http:
      url: &canary "http://127.0.0.1:{{vars.api_port}}/v1/kv/refloat/canary?raw"
      method: PUT
      json: { run: "{{run.id}}" }
    done_when: { http: *canary, optional: true, that: '(result.body ?? "").contains(run.id)' }
