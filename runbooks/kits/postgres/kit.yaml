kit: postgres
description: PostgreSQL 15 with Debian's units; the first host is the primary, and the others stream from it
manager: systemd

programs:
  pg_ctlcluster: { package: postgresql }
  psql: { folders: [ /usr/lib/postgresql/15/bin ], package: postgresql }
  initdb: { folders: [ /usr/lib/postgresql/15/bin ], package: postgresql-15 }
  sql: { script: sql.sh }

groups:
  postgres: { prefix: postgres, required: true }
settings:
  cluster: main
  data: /var/lib/postgresql/15/main
  port: 5432
  auth: trust                  # for replication
  conninfo: ""                 # more of primary_conninfo
  by_name: false               # whether it has the primary's name, or its address
  slots: false
values:
  password: { run: echo "it's $RANDOM$RANDOM$RANDOM" }

users: [ postgres ]
files:
  /var/lib/postgresql: { folder: true, owner: postgres }
  /var/log/postgresql: { folder: true, owner: postgres }
  /etc/postgresql: { folder: true, owner: postgres }
  /etc/lab-postgres: { folder: true, owner: postgres }
  /etc/lab-postgres/postgresql.conf: { template: postgresql.conf.hbs }
  /etc/lab-postgres/start.conf: { content: "# auto, manual or disabled\nauto\n" }
  /etc/lab-postgres/conf.d: { folder: true }
  /etc/lab-postgres/pg_ident.conf: { content: "" }
  /etc/lab-postgres/pg_hba.conf:
    content: |
      local all postgres peer
      host postgres app samenet trust
      host replication,postgres replicator samenet {{settings.auth}}

setup:
  cluster:                     # as pg_createcluster leaves it, without an initdb on each host
    run: |
      install -d -o postgres -g postgres /etc/postgresql/15 /var/lib/postgresql/15
      install -d -o postgres -g postgres -m 700 {{settings.data}}
      mv /etc/lab-postgres /etc/postgresql/15/{{settings.cluster}}
      systemctl -q enable postgresql
  primary:
    title: starting the primary
    once: true
    timeout: 5m
    run: |
      cd /
      sudo -u postgres /usr/lib/postgresql/15/bin/initdb -N --locale C.UTF-8 --wal-segsize 1 {{settings.data}}
      rm {{settings.data}}/{postgresql,pg_hba,pg_ident}.conf
      systemctl start postgresql
      printf '%s\n' {{values.password}} | sed "s/'/''/; s/.*/create role replicator login replication password '&';/" |
        PGOPTIONS=-csynchronous_commit=local sql
      PGOPTIONS=-csynchronous_commit=local sql <<'END'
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
      export PGPASSWORD={{values.password}}
      name={{snake(host.name)}} primary={{hosts[0].name if settings.by_name else hosts[0].address}}
      options=(-d "host=$primary port={{settings.port}} user=replicator application_name=$name {{settings.conninfo}}")
      if {{settings.slots}}; then options+=(-C -S "$name"); fi
      setpriv --reuid postgres --regid postgres --init-groups env HOME=/var/lib/postgres \
        /usr/lib/postgresql/15/bin/pg_basebackup -N -R -c fast -D {{settings.data}} "${options[@]}"
  start:
    when: host.name != hosts[0].name
    timeout: 5m
    run: systemctl start postgresql
  streaming:
    title: waiting for the standbys
    once: true
    timeout: 2m
    until: test "$(sql "select count(*) + 1 from pg_stat_replication where state = 'streaming'")" = {{len(hosts)}}
