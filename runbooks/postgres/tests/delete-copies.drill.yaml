drill: postgres/delete-copies
title: The copy of one run is deleted, and that of another stays
runbook: postgres/delete-copies
lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } }
params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

setup:
  - id: copies
    hosts: postgres-1
    sudo: true
    run: mkdir -p /var/lib/postgresql/15/main.before-01mbd1ayd3a1sv1tmjs5xte9mx/raft /var/lib/postgresql/15/main.before-01mbd4ayd2a8001aqw9hbh0f7c
faults: []
expect: { outcome: ok, changed: [ delete ] }

verify:
  - id: only-it-is-gone
    hosts: postgres-1
    sudo: true
    run: '[ "$(echo /var/lib/postgresql/15/main.before-*)" = /var/lib/postgresql/15/main.before-01mbd4ayd2a8001aqw9hbh0f7c ]'

variants:
  - name: a copy with no commit of its own needs no second answer
    faults:
      - &copy
        run:
          hosts: postgres-1
          command: |
            sql 'create table kept ()' checkpoint
            cd /var/lib/postgresql/15
            rm -r main.before-01mbd1ayd3a1sv1tmjs5xte9mx
            systemctl stop postgresql@15-main
            cp -a main main.before-01mbd1ayd3a1sv1tmjs5xte9mx
            systemctl start postgresql@15-main
      - &follows { wait: { hosts: postgres-1, timeout: 1m, until: "sql 'select state from pg_stat_replication' | grep streaming" } }

  - name: a copy with a commit that the primary lacks is not deleted without it
    answers: { agree-to-lose: delete }
    faults:
      - *copy
      - *follows
      - run:
          hosts: postgres-1
          command: >-
            echo 'create table only_here ()' | runuser -u postgres -- /usr/lib/postgresql/15/bin/postgres --single
            -D /var/lib/postgresql/15/main.before-01mbd1ayd3a1sv1tmjs5xte9mx -c config_file=/dev/null -c min_wal_size=32 postgres
    expect: { outcome: refused, step: agree-to-lose, unchanged: [ postgres-1 ] }
    verify: []

  - name: the only server has started empty beside its data
    lab: { kit: postgres, systemd: true, hosts: { postgres-1: { groups: [ postgres ] } } }
    faults:
      - run:
          hosts: postgres-1
          command: |
            systemctl stop postgresql@15-main
            cd /var/lib/postgresql/15
            sed -i /replication/d /etc/postgresql/15/main/pg_hba.conf
            mv -T main main.before-01mbd4ayd2a8001aqw9hbh0f7c
            install -d -o postgres -g postgres -m 700 main
            runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb --wal-segsize=1 -D main
            systemctl start postgresql@15-main
    params: { delete: [ 01mbd4ayd2a8001aqw9hbh0f7c ] }
    expect: { outcome: refused, step: may-delete, unchanged: [ postgres-1 ] }
    verify: []
