kit: consul-secure
description: Consul with TLS, an HTTPS-only API, and ACLs that deny by default
extends: consul

programs:
  consul-admin: { script: consul-admin.sh }

vars:
  http_addr: https://127.0.0.1:8501
  ca: /etc/consul.d/ca.pem
env:
  CONSUL_RECOVERY_TOKEN: "{{values.recovery_token}}"
  CONSUL_HTTP_TOKEN: "{{values.token}}"

values:
  # three tokens that differ, as in production: for management, for recovery, and for the agents themselves
  token: { run: cat /proc/sys/kernel/random/uuid }
  recovery_token: { run: cat /proc/sys/kernel/random/uuid }
  agent_token: { run: cat /proc/sys/kernel/random/uuid }
  # the private key of the authority is on no host
  ca:
    output: public
    run: |
      consul tls ca create >&2
      cat consul-agent-ca.pem
  certificate:
    hosts: consul_servers
    output: public
    run: |
      consul tls cert create -server -dc=dc1 -additional-dnsname={{host.name}} -additional-ipaddress={{host.address}} >&2
      mv dc1-server-consul-0-key.pem {{host.name}}.key
      cat dc1-server-consul-0.pem
      rm dc1-server-consul-0.pem
  key: { hosts: consul_servers, run: "cat {{host.name}}.key" }

files:
  /etc/consul.d/20-secure.hcl: { hosts: consul_servers, template: secure.hcl.hbs, mode: "0600" }
  /etc/consul.d/ca.pem: { hosts: consul_servers, content: "{{values.ca}}\n" }
  /etc/consul.d/server.pem: { hosts: consul_servers, content: "{{values.certificate}}\n" }
  /etc/consul.d/server.key: { hosts: consul_servers, content: "{{values.key}}\n", mode: "0600" }
  /etc/consul.d/token: { hosts: consul_servers, content: "{{values.token}}", mode: "0600" }
  /etc/consul.d/recovery-token: { hosts: consul_servers, content: "{{values.recovery_token}}", mode: "0600" }

setup:
  leader:
    title: waiting for a Consul leader
    hosts: consul_servers
    when: settings.autostart
    until: consul-admin info | grep -q 'leader_addr = .'
  # ACLs work a moment after the election
  agent_policy:
    hosts: consul_servers
    once: true
    when: settings.autostart
    until: |
      consul-admin acl policy create -name agents \
        -rules 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'
  agents:
    hosts: consul_servers
    once: true
    when: settings.autostart
    until: consul-admin acl token create -policy-name agents -secret {{values.agent_token}}
