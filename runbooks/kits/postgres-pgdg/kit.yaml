kit: postgres-pgdg
description: PostgreSQL 18 as PGDG sets it up on Red Hat, with the unit postgresql-18 and its settings in the data
optional: true
manager: systemd

programs:
  pg_walsummary:               # it came with 17, and the other programs lie beside it
    folders: [ /usr/pgsql-18/bin, /usr/lib/postgresql/18/bin, /usr/local/lib/refloat-tests/postgresql-18/bin ]
    help: install PostgreSQL 18 below /usr, and put its programs in PATH
  sql: { script: sql.sh }

groups:
  postgres: { prefix: postgres, required: true }
settings:
  data: /var/lib/pgsql/18/data
  bin: /var/lib/pgsql/bin      # a link to the programs, since /usr is read-only

users: [ postgres ]
files:
  /var/lib/pgsql: { folder: true, owner: postgres }
  /etc/tmpfiles.d/postgresql-18.conf: { content: "d /run/postgresql 0755 postgres postgres -\n" }
  /etc/systemd/system/postgresql-18.service:
    content: |
      [Service]
      Type=exec
      User=postgres
      Environment=PGDATA={{settings.data}}/
      ExecStart={{settings.bin}}/postgres -D ${PGDATA}
      ExecReload=/bin/kill -HUP $MAINPID
      KillMode=mixed
      KillSignal=SIGINT
      TimeoutSec=0
      [Install]
      WantedBy=multi-user.target

setup:
  programs:
    run: |
      ln -s "$(dirname "$(readlink -f "$(command -v pg_walsummary)")")" {{settings.bin}}
      install -d -o postgres -g postgres -m 700 /var/lib/pgsql/18 {{settings.data}}
      install -d -o postgres -g postgres /run/postgresql
  primary:
    title: starting the primary
    once: true
    timeout: 5m
    run: |
      cd /
      sudo -u postgres {{settings.bin}}/initdb -N --locale C.UTF-8 --wal-segsize 1 -A peer {{settings.data}}
      cat >>{{settings.data}}/postgresql.conf <<'END'
      listen_addresses = '*'
      unix_socket_directories = '/run/postgresql'
      logging_collector = on
      log_filename = 'postgresql-%a.log'
      shared_buffers = 8MB
      wal_keep_size = 32MB
      END
      cat >{{settings.data}}/pg_hba.conf <<'END'
      local all postgres peer
      host postgres app samenet trust
      host replication,postgres replicator samenet trust
      END
      systemctl -q enable --now postgresql-18
      until sql 'select 1' >/dev/null 2>&1; do sleep 0.2; done
      sql <<'END'
      create role replicator login replication;
      create role app login;
      create table notes (note text);
      grant all on notes to app;
      grant execute on function pg_ls_dir(text, bool, bool), pg_stat_file(text, bool), pg_read_binary_file(text),
        pg_read_binary_file(text, bigint, bigint, bool) to replicator;
      END
  standbys:
    title: copying the primary
    when: host.name != hosts[0].name
    timeout: 5m
    run: |
      cd /
      sudo -u postgres {{settings.bin}}/pg_basebackup -N -R -c fast -D {{settings.data}} \
        -d "host={{hosts[0].address}} user=replicator application_name={{snake(host.name)}}"
      systemctl -q enable --now postgresql-18
  streaming:
    title: waiting for the standbys
    once: true
    timeout: 2m
    until: test "$(sql "select count(*) + 1 from pg_stat_replication where state = 'streaming'")" = {{len(hosts)}}
