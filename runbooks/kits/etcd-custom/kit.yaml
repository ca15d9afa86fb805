kit: etcd-custom
description: etcd with other names for its group, service, program and folders, and with a gateway in its group
optional: true

programs:
  etcd: { package: etcd-server }
  etcdctl: { package: etcd-client }
  etcd-admin: { script: etcd-admin.sh }

groups:
  kv: { prefix: kv, required: true }
  gateways: { prefix: gateway, count: 1 }

users: [ kv ]
files:
  /srv/kv: { folder: true, owner: kv, mode: "0700" }
  /etc/kv/etcd-3: { link: /opt/lab/bin/etcd }
  /etc/kv/start: { template: start.hbs, mode: "0755" }
services:
  kv-store: { hosts: kv, command: /etc/kv/start, user: kv }
  gateway:
    hosts: gateways
    command: etcd gateway start --endpoints {{groups.kv.map(h => concat(h.address, ":2379")).join(",")}}
    user: kv

setup:
  leader: { title: waiting for an etcd leader, hosts: kv, timeout: 3m, until: etcdctl get ready }

data: { path: /srv/kv/data, service: kv-store, process: etcd-3 }
new_address:
  /etc/kv/start: [ export ETCD_ADVERTISE_, export ETCD_INITIAL_ADVERTISE_ ]
