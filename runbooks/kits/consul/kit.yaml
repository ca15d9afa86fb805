kit: consul
description: Consul servers with fast elections

programs:
  consul: { env: REFLOAT_CONSUL, fetched: usr/bin/consul, help: set REFLOAT_CONSUL to Consul 1.8 or newer }
  consul-admin: { script: consul-admin.sh }
fetch: { script: fetch.sh, from: Debian bullseye or Ubuntu jammy, needs: [ apt-get, dpkg ] }

groups:
  consul_servers: { prefix: consul, required: true }
settings:
  raft_protocol: 3
  raft_multiplier: 1           # 1 is the fastest election, 5 is the default of Consul
  autostart: true
vars:
  consul_log: "{{logs.consul}}"

users: [ consul ]
files:
  /etc/consul.d: { folder: true, owner: consul }
  /etc/consul.d/10-server.hcl: { hosts: consul_servers, template: server.hcl.hbs }
  /var/lib/consul: { folder: true, owner: consul, mode: "0750" }
services:
  consul:
    command: consul agent -config-dir=/etc/consul.d -data-dir=/var/lib/consul
    user: consul
    enabled: settings.autostart
    systemd: { KillSignal: SIGINT }

setup:
  leader:
    title: waiting for a Consul leader
    hosts: consul_servers
    when: settings.autostart
    until: |
      exec 3<>/dev/tcp/127.0.0.1/8500
      printf 'GET /v1/status/leader HTTP/1.0\r\n\r\n' >&3
      grep -q '^"[0-9.]*:[0-9]*"' <&3

data: { path: /var/lib/consul, service: consul }
new_address:
  /etc/consul.d/10-server.hcl: [ bind_addr ]
