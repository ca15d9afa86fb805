drill: examples/long-queries
title: Two queries run for long, and one of them is cancelled
runbook: examples/long-queries
params: { host: postgres-1, seconds: 1 }
answers: { which: "{{outputs.slow.value}}" }
expect: { outcome: ok, changed: [ cancel ] }

lab: { kit: postgres, systemd: true, hosts: { postgres-1: { groups: [ postgres ] } } }

setup:
  - id: sessions               # the first goes on to a second query
    hosts: postgres
    sudo: true
    run: |
      systemd-run --uid=postgres psql -c 'select pg_sleep(600)' -c 'select pg_sleep(601)'
      systemd-run --uid=postgres psql -c 'select pg_sleep(602)'
  - id: long
    hosts: postgres
    sudo: true
    wait:
      within: 1m
      until:
        command: sql "select count(*) from pg_stat_activity where wait_event = 'PgSleep' and now() - query_start > '1 s'"
        that: result.value == "2"
  - id: slow
    hosts: postgres
    sudo: true
    run: sql "select pid from pg_stat_activity where query = 'select pg_sleep(600)'"

faults: []

verify:
  - id: others-run
    hosts: postgres
    sudo: true
    wait:
      within: 30s
      until:
        command: sql "select query from pg_stat_activity where wait_event = 'PgSleep' order by 1"
        parse: lines
        that: result.value == ["select pg_sleep(601)", "select pg_sleep(602)"]

variants:
  - name: its PID goes on to another query at the last moment
    faults:
      - before: cancel
        run:
          hosts: postgres
          command: |
            sql "select pg_cancel_backend(pid) from pg_stat_activity where query = 'select pg_sleep(600)'"
            until sql "select query from pg_stat_activity where wait_event = 'PgSleep'" | grep 601; do sleep 0.1; done

  - name: no query is that long
    params: { seconds: 3600 }
    expect: { outcome: ok, changed: [] }
    verify: []
