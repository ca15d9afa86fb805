kit: etcd
description: etcd members with their settings in flags

programs:
  etcd: { package: etcd-server }
  etcdctl: { package: etcd-client }
  etcd-admin: { script: etcd-admin.sh }

groups:
  etcd: { prefix: etcd, required: true }

users: [ etcd ]
files:
  /var/lib/etcd: { folder: true, owner: etcd, mode: "0700" }
  /etc/etcd/start-etcd: { template: start-etcd.hbs, mode: "0755" }
services:
  etcd: { command: /etc/etcd/start-etcd, user: etcd }

setup:
  leader: { title: waiting for an etcd leader, hosts: etcd, timeout: 3m, until: etcd-admin get ready }

data: { path: /var/lib/etcd/default, service: etcd }
new_address:
  /etc/etcd/start-etcd: [ "--listen-", "--advertise-", "--initial-advertise-" ]
