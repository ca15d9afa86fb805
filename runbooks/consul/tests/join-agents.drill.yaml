drill: consul/join-agents
title: A client agent knows no server
runbook: consul/join-agents
params: { agents: web-1 }
expect: { outcome: ok, changed: [ join ] }

lab:
  kit: consul
  hosts:
    consul-1: { groups: [consul_servers] }
    web-1:

setup:
  - id: leader
    hosts: consul-1
    wait:
      within: 30s
      until: { http: "http://127.0.0.1:8500/v1/status/leader", parse: json, that: not empty(result.body) }
  - id: joined
    hosts: web-1
    run: timeout 30 sh -c 'until consul join 10.66.0.11 && consul kv put any x; do sleep 0.2; done'

faults:
  - kill: { hosts: web-1, process: consul, keep_down: true }
  - run:                       # the server forgets it, and it forgets the server
      hosts: consul-1
      command: timeout 90 sh -c 'until consul force-leave -prune web-1; ! consul members | grep web-1; do sleep 1; done'
  - run:
      hosts: web-1
      command: |
        rm -rf /var/lib/consul/serf
        echo 'service { name = "web" }' >/etc/consul.d/web.hcl
        sv up consul
  - wait: { hosts: web-1, until: consul kv put any x 2>&1 | grep 'No known Consul servers' }

verify:
  - id: service-is-found
    hosts: consul-1
    wait:
      within: 60s
      until: { http: "http://127.0.0.1:8500/v1/catalog/service/web", parse: json, that: len(result.body) == 1 }
