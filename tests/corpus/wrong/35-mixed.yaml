runbook: web/mixed
risk: destructive
steps:
  - id: a
    hosts: web
    timeout: [ ä ]
    run: echo größe {{params.x}}
  - id: b
    use: { runbook: other }
  - id: c
    hosts: web
    idle_timeout: 30s
    note: ü
    when: eq params.y 1
  - id: e
    note: "{{outputs.b.anything}} {{outputs.bb.x}}"
  - id: each
    for_each: split "a b" " "
    steps:
      - id: part
        use: { runbook: other }
  - id: f
    parallel_steps: true
    steps:
      - id: g
        hosts: web
        tolerate: 1
        run: { command: ls, idempotent: true }
        watch: { log: /var/log/web, within: 5s, expect: [ { line: ready } ] }
# wrong: wrong-type 6:14
# wrong: unknown-name 7:23
# wrong: no-runbook 9:21
# wrong: not-on-this 12:5
# wrong: unknown-name 14:14
# wrong: unknown-name 16:37
# wrong: not-on-this 20:13
# wrong: no-runbook 21:25
# wrong: not-on-this 29:16
