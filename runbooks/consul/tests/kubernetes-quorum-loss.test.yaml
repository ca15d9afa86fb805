test: consul/kubernetes-quorum-loss   # consul/quorum-loss has the other cases
inventory:
  "consul-server-[0:2]": &pod
    groups: [ consul_servers ]
    address: "10.77.0.1{{n}}"
    vars: { consul_log: /log, pod_state: listed }

params: { lost: "consul-server-[1:2]", canary_key: app/key }
answers: { agree: dc1 }

world:
  "consul-server-[1:2]": { unreachable: true }
  consul-server-0:
    files:
      /var/lib/consul/node-id: 8f9a7f7c-0000-4000-8000-000000000000
      /var/lib/consul/raft/peers.info: help
      /var/lib/consul/raft/raft.db: x
      /log: ""
    services: { consul: running }
    ports: { 8300: open }
    http:
      "http://127.0.0.1:8500/v1/status/leader": { json: "" }
      "http://127.0.0.1:8500/v1/agent/self": { json: { Config: { Datacenter: dc1 }, Member: { Tags: { raft_vsn: "3" } } } }
    facts: { settings consul agent: { values: { datacenter: dc1 } } }
    commands:
      "*tar -C*": { stdout: "/var/lib/consul/refloat.before-{{run.id}}.tar.gz", files: { "/var/lib/consul/refloat.before-{{run.id}}.tar.gz": packed } }
      raft.sh:
        stdout: |
          { "term": 2, "index": 14, "leader": "", "servers": [
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000000", "address": "10.77.0.10:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000001", "address": "10.77.0.11:8300" },
            { "voter": true, "id": "8f9a7f7c-0000-4000-8000-000000000002", "address": "10.77.0.12:8300" } ] }
      reach.sh *: { stdout: '{ "not_down": [] }' }
      agents.sh: { stdout: "[1000]" }
      holds.sh * key *: { stdout: "yes" }
      consul version: { stdout: Consul v1.8.7 }
      "du -sk *": { stdout: "120\n" }
      "*refloat-copy.json*": { files: { "/var/lib/consul/refloat.before-{{run.id}}/raft": backup } }
      "consul kv get * && echo *": { stdout: "true" }
      "consul kv put refloat/canary *": {}
    after:
      stop: { commands: { agents.sh: { stdout: "[]" } } }
      start:
        log:
          - { after: 100ms, line: "[INFO]  agent.server: found peers.json file, recovering Raft configuration..." }
          - { after: 120ms, line: "[INFO]  agent.server: deleted peers.json file after successful recovery" }
          - { after: 1s, line: "[INFO]  agent.server: cluster leadership acquired" }
        http: &led
          "http://127.0.0.1:8500/v1/status/leader": { json: "10.77.0.10:8300" }
          "http://127.0.0.1:8500/v1/operator/raft/configuration":
            json: { Servers: [ { Node: consul-server-0, Address: "10.77.0.10:8300", Voter: true } ] }
      canary: { commands: { consul kv get refloat/canary: { stdout: "{{run.id}}" } } }

cases:
  - name: the last pod recovers
    expect:
      outcome: ok
      files:
        consul-server-0:
          /var/lib/consul/raft/peers.json:
            json: [ { id: 8f9a7f7c-0000-4000-8000-000000000000, address: "10.77.0.10:8300", non_voter: false } ]
      outputs: { survivors: [ consul-server-0 ], canary: found }

  - name: a leader still exists
    world: { consul-server-0: { http: *led } }
    expect: { outcome: refused, message: leader, changed: [] }

  - name: the pods are of another datacenter
    params: { datacenter: dc2 }
    expect: { outcome: refused, message: not in datacenter dc2, changed: [] }

  - name: the survivor speaks another Raft protocol
    params: { raft_protocol: 2 }
    expect: { outcome: refused, message: protocol, changed: [] }

  - name: the canary key has a typo
    world: { consul-server-0: { commands: { holds.sh * key *: { stdout: "no" } } } }
    expect: { outcome: refused, message: app/key, changed: [] }

  - name: a pod that the inventory has cannot be `unlisted`
    params: &unlisted { servers: "consul-server-[0:1]", lost: consul-server-1, unlisted: [ "10.77.0.12:8300" ] }
    expect: { outcome: refused, message: "consul-server-2, which the inventory has", changed: [] }

  - name: a pod that is gone is named in `unlisted`
    inventory: { "consul-server-[0:2]": null, "consul-server-[0:1]": *pod, consul-server-2: {} }
    params: *unlisted
    expect: { outcome: ok }

  - name: a pod that is left out is not named
    params: { servers: "consul-server-[0:1]", lost: consul-server-1 }
    expect: { outcome: refused, message: not in the inventory, changed: [] }
