kit: postgres-secure
description: PostgreSQL with TLS, passwords and logging_collector, as the cluster `shop` on port 5433
extends: postgres

programs:
  openssl: { package: openssl }
settings:                      # the data stays in 15/main, where its name does not lead
  cluster: shop
  port: 5433
  auth: scram-sha-256
  by_name: true
  conninfo: sslmode=verify-full sslrootcert=/etc/postgresql/15/shop/server.crt
env:
  POSTGRES_REPLICATION_PASSWORD: "{{values.password}}"

values:
  certificate:
    output: public
    run: |
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout server.key -subj /CN=lab \
        -addext subjectAltName={{hosts.map(h => concat("DNS:", h.name)).join(",")}}
  key: { run: cat server.key }

files:
  /etc/lab-postgres/server.crt: { content: "{{values.certificate}}\n" }
  /etc/lab-postgres/server.key: { content: "{{values.key}}\n", owner: postgres, mode: "0600" }
  /etc/lab-postgres/conf.d/secure.conf:
    content: |
      ssl = on
      ssl_cert_file = '/etc/postgresql/15/shop/server.crt'
      ssl_key_file = '/etc/postgresql/15/shop/server.key'
      logging_collector = on
      wal_log_hints = on
