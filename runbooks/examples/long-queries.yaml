runbook: examples/long-queries
title: Cancel long queries in PostgreSQL
description: Shows the queries that have run for long, and cancels those that you choose. Their transactions fail.
risk: destructive
params:
  host: { type: host }
  seconds: { type: int, min: 1, default: 300, description: Show the queries that have run for longer }
rehearse: { params: { host: "postgres[0]" } }
defaults: { hosts: host, sudo: postgres }

steps:
  - id: see
    look:
      queries:
        command: &long
          command: psql -XAt -v ON_ERROR_STOP=1
          stdin: |
            select coalesce(json_agg(long order by query_start), '[]') from (
              select pid::text, usename, application_name, query_start, left(query, 60) as query from pg_stat_activity
              where backend_type = 'client backend' and state = 'active'
                and query_start < now() - make_interval(secs => {{sql(params.seconds)}})
            ) long
        parse: json
  - id: none
    when: empty(outputs.see.queries)
    end: { as: done, message: "No query has run for over {{params.seconds}} seconds." }
  - id: which
    ask: { message: "Which queries to cancel?", type: list, values: "{{outputs.see.queries.map(q => q.pid)}}" }
  - id: chosen
    set: { queries: "{{outputs.see.queries.filter(q => q.pid in outputs.which.answer)}}" }
  - id: running
    require:
      command: *long
      parse: json
      that: outputs.chosen.queries.any(q => q in result.value)
      message: these queries have ended meanwhile
  - id: cancel                 # by now the PID may run another query, so its start must match too
    for_each: outputs.chosen.queries
    run:
      command: psql -XAt -v ON_ERROR_STOP=1
      stdin: |
        select pg_cancel_backend(pid) from pg_stat_activity
        where pid = {{sql(item.pid)}} and query_start = {{sql(item.query_start)}}
      idempotent: true
  - id: ended
    wait:
      within: 1m
      until: { command: *long, parse: json, that: not outputs.chosen.queries.any(q => q in result.value) }
