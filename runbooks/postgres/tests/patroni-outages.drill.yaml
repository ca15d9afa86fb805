drill: postgres/patroni-outages
title: Nothing is broken under Patroni; with --random, faults hit any servers
runbook: postgres/survey
expect: { outcome: ok, changed: [], outputs: { state: healthy, primary: postgres-1 } }
lab: &three { kit: patroni, systemd: true, hosts: { "postgres-[1:3]": { groups: [ postgres, etcd ] } } }
faults: []

random:                        # without an area: Patroni needs its etcd, on the same hosts
  from_host: true
  fails_without: leader
  labs:
    three: { settle: 35s, lab: *three }

  service: patroni
  process: postgres
  data: /var/lib/postgresql/data
  faults:
    kill: { weight: 3 }
    stop: { weight: 4 }
    restart: { weight: 1 }
    power_off: { weight: 3, causes: [ silent ] }
    destroy: { weight: 3, causes: [ silent ] }
    reboot: { weight: 1 }
    partition: { weight: 2, causes: [ partition, waits_for ] }
    isolate: { weight: 1, causes: [ silent ] }
    wipe_data: { weight: 2, causes: [ no_data ] }
    damage_data: { weight: 1, causes: [ no_data, crash ], path: global }
    stale_data: { weight: 1, causes: [ two_histories, newer_data ] }
    stop_etcd: { like: online_change, weight: 2, command: systemctl stop etcd }
    load:                      # more than Patroni lets a standby lag at a failover
      weight: 2
      command: |
        sh /root/client "select 'insert into notes values (1)', 'select pg_switch_wal()' from generate_series(1, 8)
          \gexec
          checkpoint"
  wait_on: [ election, catching_up, no_answer ]
  decide_on: [ two_histories, two_primaries, newer_data ]
  patience: 1m

  commands:
    setup: |                   # a client of a standby goes on to the server that this standby follows
      echo export PGPASSWORD={{values.password}} >/root/client
      cat >>/root/client <<'END'
      PGCONNECT_TIMEOUT=5 exec sql <<SQL
      select case when pg_is_in_recovery() then substring(current_setting('primary_conninfo') from 'host=''?([^ '']+)')
        else '$(hostname -I | cut -d' ' -f1)' end as primary \gset
      \connect postgres postgres :primary
      $1;
      SQL
      END
      [ "$(sql 'select pg_is_in_recovery()')" = t ] ||
        sql 'create table pairs (key text primary key, content bigint)' checkpoint
    write: sh /root/client "insert into pairs values ('outage-$VALUE-', $VALUE)"
    update: >-
      sh /root/client
      "insert into pairs values ('outage-$KEY-', $VALUE) on conflict (key) do update set content = $VALUE"
    delete: sh /root/client "delete from pairs where key = 'outage-$KEY-'"
    read: sh /root/client "begin read write; select split_part(key, '-', 2) || ' ' || content from pairs"
    leads: test "$(sql 'select pg_is_in_recovery()')" = f
    follows: test "$(sql "select count(*) from pairs where key = 'outage-$VALUE-'")" = 1
    stored: grep -rsahoE 'outage-[0-9]+-' "$DATA"/{pg_wal,base/5} | cut -d- -f2 || true
    kept: grep -rsahoE 'outage-[0-9]+-' "$DATA".before-*/{pg_wal,base/5} | cut -d- -f2 || true
    state: |
      sh /root/client "select row(rolname, rolsuper, rolcanlogin, rolreplication)::text from pg_roles
        union all select datname from pg_database"
    settings: cksum /etc/patroni/config.yml /etc/etcd.yaml && stat -c '%n %a %u:%g' /etc/patroni/config.yml
    log: journalctl -u patroni -n 1000
