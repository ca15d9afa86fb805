kit: patroni
description: PostgreSQL 15 under Patroni, with its etcd on the same hosts; the first host is the primary
optional: true
manager: systemd

programs:
  patroni: { package: patroni }
  etcd: { package: etcd-server }
  etcdctl: { package: etcd-client }
  initdb: { folders: [ /usr/lib/postgresql/15/bin ], package: postgresql-15 }
  sql: { script: sql.sh }

groups:
  postgres: { prefix: postgres, required: true }
values:
  password: { run: echo "$RANDOM-$RANDOM-$RANDOM" }

users: [ postgres, etcd ]
files:
  /var/lib/etcd: { folder: true, owner: etcd, mode: "0700" }
  /var/lib/postgresql: { folder: true, owner: postgres }
  /etc/etcd.yaml: { template: etcd.yaml.hbs }
  /etc/patroni/config.yml: { template: patroni.yaml.hbs, owner: postgres, mode: "0600" }
services:
  etcd: { command: etcd --config-file /etc/etcd.yaml, user: etcd }

setup:
  store: { title: waiting for etcd, once: true, timeout: 3m, until: etcdctl put ready yes }
  primary:
    title: starting the primary
    once: true
    timeout: 5m
    until: systemctl -q enable --now patroni && sql 'create table if not exists notes (note text)' || { sleep 1; false; }
  standbys: { run: systemctl -q enable --now patroni }
  streaming:
    title: waiting for the standbys
    once: true
    timeout: 5m
    until: |
      test "$(sql "select count(*) + 1 from pg_stat_replication where state = 'streaming'")" = {{len(hosts)}} ||
        { sleep 1; false; }

data: { path: /var/lib/postgresql/data, service: patroni, process: postgres }
