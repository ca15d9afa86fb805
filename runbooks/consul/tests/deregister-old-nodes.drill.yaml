drill: consul/deregister-old-nodes
title: A client was rebuilt under its old name, and cannot register its service
runbook: consul/deregister-old-nodes
lab: { kit: consul-clients, hosts: { consul-1: { groups: [consul_servers] }, web-1: { groups: [web] } } }
params: { agents: web-1 }
answers: { agree: "yes" }

faults:
  - run:
      hosts: web-1
      command: |
        sv down consul && sv kill consul && sv -w 30 stop consul
        printf %s "$(cat /proc/sys/kernel/random/uuid)" >/var/lib/consul/node-id
        sed -i 's/"ssh"/"shell"/' /etc/consul.d/30-service.hcl
        sv start consul
  - wait: { hosts: web-1, timeout: 2m, until: grep 'is reserved by node' /var/log/consul/current }
expect: { outcome: ok, changed: [ deregister ] }

verify:
  - id: service-is-found
    hosts: consul-1
    wait:
      within: 3m
      until: { http: "http://127.0.0.1:8500/v1/catalog/service/shell", parse: json, that: len(result.body) == 1 }
