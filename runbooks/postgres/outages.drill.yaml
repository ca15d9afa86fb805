drill: postgres/outages
title: Nothing is broken; with --random, faults hit any servers
runbook: postgres/survey
expect: { outcome: ok, changed: [], outputs: { state: healthy, primary: postgres-1 } }
lab: &three { kit: postgres, systemd: true, hosts: &three-hosts { "postgres-[1:3]": { groups: [ postgres ] } } }
faults: []

random:
  area: postgres
  labs:
    two: { weight: 2, lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } } }
    three: { weight: 2, lab: *three }
    synchronous: { weight: 3, lab: { kit: postgres-synchronous, systemd: true, hosts: *three-hosts } }
    secure: { weight: 2, lab: { kit: postgres-secure, systemd: true, hosts: *three-hosts } }
    delayed:
      weight: 1
      lab:
        kit: postgres-delayed
        systemd: true
        hosts: { "postgres-[1:3]": { groups: [ postgres ], vars: { delay: 30s } } }

  service: postgresql
  process: postgres
  data: /var/lib/postgresql/15/main
  faults:
    kill: { weight: 4 }
    stop: { weight: 2 }
    restart: { weight: 1 }
    power_off: { weight: 5, causes: [ silent ] }
    reboot: { weight: 1 }
    partition: { weight: 2, causes: [ partition ] }
    wipe_data: { weight: 2, causes: [ no_data ] }
    damage_data: { weight: 2, causes: [ no_data, crash ], path: /var/lib/postgresql/15/main/global }
    fill_disk: { weight: 1, causes: [ disk_full ] }
    new_address: { weight: 2 }
  wait_on: [ no_answer, commits_wait, delayed ]

  commands:
    setup: |                   # a client of a standby goes on to the server that this standby follows
      cat >/root/client <<'END'
      PGCONNECT_TIMEOUT=5 exec sql <<SQL
      select case when pg_is_in_recovery() then substring(current_setting('primary_conninfo') from 'host=''?([^ '']+)')
        else '$(hostname -I | cut -d' ' -f1)' end as primary \gset
      \connect postgres app :primary
      $1;
      SQL
      END
    write: sh /root/client "insert into notes values ('outage-$VALUE-')"
    read: sh /root/client "begin read write; select split_part(note, '-', 2) from notes"
    leads: test "$(sql 'select pg_is_in_recovery()')" = f
    stored: cd /var/lib/postgresql/15/main; grep -rsahoE 'outage-[0-9]+-' pg_wal base/5 | cut -d- -f2
    log: tail -qn 300 /var/log/postgresql/*.log /var/lib/postgresql/15/main/log/* || true
