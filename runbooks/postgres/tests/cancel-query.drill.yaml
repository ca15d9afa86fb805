drill: postgres/cancel-query
title: A migration waits behind an idle transaction, and clients wait behind the migration
runbook: postgres/cancel-query
answers: { agree: postgres-1 }
lab: { kit: postgres, systemd: true, hosts: { "postgres-[1:2]": { groups: [ postgres ] } } }

faults:
  - run:
      hosts: postgres-1
      command: systemd-run sh -c '(echo "begin; table notes;"; sleep 600) | runuser -u postgres psql'
  - wait: &idle
      hosts: postgres-1
      until: sql "select 1 from pg_stat_activity where state = 'idle in transaction'" | grep 1
  - run: { hosts: postgres-1, command: "systemd-run $(command -v sql) 'alter table notes add x int'" }
  - wait: { hosts: postgres-1, until: sql "select 1 from pg_stat_activity where wait_event_type = 'Lock'" | grep 1 }
  - run: &clients
      hosts: postgres-1
      command: for _ in 1 2 3 4 5; do systemd-run $(command -v sql) 'insert into notes values (1)'; done
  - wait: &queue
      hosts: postgres-1
      until: >-
        sql "select count(*) >= 5 from pg_stat_activity where query like 'insert%' and now() - query_start > '31 s'" | grep t
expect: { outcome: ok, outputs: { ended: true } }

verify:
  - &arrived
    id: arrived
    hosts: postgres-1
    sudo: true
    wait: { within: 1m, until: { command: sql 'select count(*) from notes', that: result.value == "5" } }
  - id: reader-stays
    hosts: postgres-1
    sudo: true
    require:
      command: sql "select count(*) from pg_stat_activity where state = 'idle in transaction'"
      that: result.value == "1"

variants:
  - name: an idle transaction holds the lock
    faults:
      - run:
          hosts: postgres-1
          command: systemd-run sh -c '(echo "begin; lock notes;"; sleep 600) | runuser -u postgres psql'
      - wait: *idle
      - run: *clients
      - wait: *queue
    verify: [ *arrived ]

  - name: the blocker sends its next statement while the question is open
    faults:
      - run:
          hosts: postgres-1
          command: |
            mkfifo /run/next
            systemd-run sh -c '(echo "begin; lock notes;"; cat /run/next; sleep 600) | runuser -u postgres psql'
      - wait: *idle
      - run: *clients
      - wait: *queue
      - { before: cancel, run: { hosts: postgres-1, command: "echo 'select 42;' >/run/next" } }
      - before: cancel
        wait: { hosts: postgres-1, until: sql 'select query from pg_stat_activity' | grep 'select 42' }
    expect: { outcome: failed, step: freed }
    verify: []

  - name: clients stand in line for one row
    faults:
      - run: { hosts: postgres-1, command: sql 'insert into notes values (0)' }
      - run:
          hosts: postgres-1
          command: systemd-run sh -c '(echo "begin; table notes for update;"; sleep 600) | runuser -u postgres psql'
      - wait: *idle
      - run:
          hosts: postgres-1
          command: for _ in 1 2 3 4 5; do systemd-run $(command -v sql) 'insert into notes select * from notes for update'; done
      - wait: *queue
    verify:
      - id: nobody-waits
        hosts: postgres-1
        sudo: true
        wait: { within: 1m, until: { command: sql 'select count(*) from pg_locks where not granted', that: result.value == "0" } }
