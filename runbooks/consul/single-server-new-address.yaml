runbook: consul/single-server-new-address
title: Tell Raft the new address of its only server
description: |
  The server has its data and leads, but Raft still has it at its old address. With three servers Consul corrects that by
  itself; a server that is alone gets its address from a peers.json. Consul takes no writes for some seconds.
owner: platform-team
risk: destructive
applies_to: { group: consul_servers, exactly: 1 }
lock: "consul-{{params.datacenter ?? first(targets.servers.map(h => h.name))}}"

params:
  datacenter: { type: string, optional: true, description: The datacenter that the servers must be in }
  servers: { type: hosts, default: consul_servers, description: "All servers of this datacenter, also those that are down" }
  moved: { type: hosts, of: consul_servers, min: 1, max: 1, default: "consul_servers[0]", description: The only server that Raft has }
  token:
    type: secret
    env: CONSUL_HTTP_TOKEN
    optional: true
    description: "Where ACLs are on: a management token"
  recovery_token:
    type: secret
    env: CONSUL_RECOVERY_TOKEN
    optional: true
    description: "Where ACLs are on: acl.tokens.agent_recovery (agent_master before 1.11). A server without a leader may know no other token"

diagnose:
  survey: consul/survey
  rank: start
  when: found.misplaced
  params: { moved: "{{found.best}}" }
  does: "Restart {{join(found.best)}} with its new address in raft/peers.json"

defaults:
  sudo: true                   # Consul's data, certificates and processes belong to its own user
  env:                         # read from each server; null values are omitted
    PATH: "{{outputs.server.path}}"
    CONSUL_HTTP_ADDR: "{{outputs.server.http_addr}}"
    CONSUL_HTTP_TOKEN: "{{params.token}}"
    CONSUL_CACERT: "{{outputs.server.ca}}"
    CONSUL_CAPATH: "{{outputs.server.ca_path}}"
    CONSUL_CLIENT_CERT: "{{outputs.server.cert}}"
    CONSUL_CLIENT_KEY: "{{outputs.server.key}}"
    CONSUL_TLS_SERVER_NAME: "{{outputs.server.tls_server_name}}"

steps:
  - id: server
    title: Read the settings of the server
    hosts: moved
    use:
      runbook: consul/server
      params: { datacenter: "{{params.datacenter}}", token: "{{params.token}}", will_write: true }

  - id: has-moved
    title: Does this runbook fit the outage?
    hosts: moved
    symptom:
      - http: &raft { api: consul, path: /v1/operator/raft/configuration }
        parse: json
        that: same_set(result.body.Servers.map(s => s.ID), [outputs.server.node_id ?? "unknown"])
        message: "Raft has other servers than this one, and peers.json would drop them: see consul/rejoin-after-leave"
      - http: *raft
        parse: json
        that: not result.body.Servers.any(s => s.Address == outputs.server.rpc_address)
        message: Raft has it at the right address

  - id: safe
    title: Is it safe to write peers.json?
    hosts: moved
    require:
      - { path: "{{outputs.server.data_dir}}/raft/peers.info", that: result.size_bytes > 0, message: "peers.info is missing, so Consul would delete peers.json without reading it" }
      - { that: outputs.server.rpc_address == outputs.server.own_rpc_address, message: "Consul has another address than the inventory says: remove `rpc_address` and `consul_address` there" }
      - { that: not empty(outputs.server.datacenter), message: "it does not report its datacenter: set `consul_datacenter` in the inventory" }
      - { disk: "{{outputs.server.data_dir}}", that: result.free_percent > 1, message: the disk is full }

  - id: agree
    confirm:
      message: |
        {{join(targets.moved)}} is restarted, and Raft gets its address {{targets.moved.one.outputs.server.rpc_address}}.
        No data is lost. Consul takes no writes for some seconds.
      type: '{{targets.moved.one.outputs.server.datacenter ?? "yes"}}'

  - id: recover
    title: Stop it, write its address to peers.json, start it
    hosts: moved
    on_failure: undo
    steps:
      - id: stop
        still: [ has-moved ]
        service: { name: "{{outputs.server.service}}", state: stopped }
        verify: { command: { script: agents.sh }, parse: json, that: empty(result.value), message: Consul still runs }

      - id: peers
        file:
          path: "{{outputs.server.data_dir}}/raft/peers.json"
          json: [ { id: "{{outputs.server.node_id}}", address: "{{outputs.server.rpc_address}}", non_voter: false } ]
          owner: "{{outputs.server.user}}"
          mode: "0640"

      - id: start
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        watch:
          log: "{{outputs.server.log}}"
          within: 60s
          until: { http: { api: consul, path: /v1/status/leader }, parse: json, that: not empty(result.body), message: it is not the leader }
          never: [ { line: Error starting agent } ]
        no_return: { path: "{{outputs.server.data_dir}}/raft/peers.json", that: not result.exists, message: Consul has read peers.json }

      - id: ready
        title: Is it ready?
        why: With `Type=notify`, Consul is ready only after it has joined a server, even if that is itself.
        timeout: 60s
        env: { CONSUL_HTTP_TOKEN: "{{params.recovery_token ?? params.token}}" }
        run: { command: "consul join {{outputs.server.serf_address}}", idempotent: true }
        done_when: { service: "{{outputs.server.service}}", message: its service is not ready }
        undo: none

  - id: proof
    title: Check that old data can be read and new data written
    use: { runbook: consul/proof, params: { servers: moved, expected: "{{len(targets.servers)}}", token: "{{params.token}}" } }

outputs:
  leader: outputs.proof.leader
  failure_tolerance: outputs.proof.failure_tolerance
  next: outputs.proof.next
