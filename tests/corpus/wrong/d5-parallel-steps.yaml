runbook: web/parallel-steps
risk: destructive
vars: { found: { type: string, default: "{{outputs.one.value}}" } }
steps:
  - id: both
    hosts: web
    parallel_steps: true
    steps:
      - { id: one, run: "echo {{outputs.first.value}}" }
      - { id: safe, require: { port: 80 } }
      - id: chain
        steps:
          - { id: first, run: "echo {{outputs.one.value}}" }
          - { id: second, run: "echo {{outputs.first.value}} {{vars.found}}" }
          - { id: third, still: safe, when: eq outcomes.one "ok", run: ls }
          - { id: sure, confirm: { message: Go on? } }
      - { id: heard, watch: { log: /var/log/web, since: one, expect: [ { line: up } ] } }
      - { id: choose, pick: { some: { from: web } } }
      - { id: boot, reboot: {} }
      - { id: undoes, on_failure: undo, directory: { path: /srv/web } }
      - { id: asks, on_failure: ask, run: ls }
      - { id: rolls, rolling: { batches: 1, confirm_after: 1 }, run: ls }
    always:
      - { id: last, run: "echo {{outputs.one.value}}" }
  - { id: alone, hosts: web, parallel_steps: true, run: ls }
  - id: logs
    hosts: web
    parallel_steps: true
    steps:
      - { id: a, watch: { log: /var/log/a, since: one, expect: [ { line: up } ] } }
      - { id: b, watch: { log: /var/log/b, since: one, expect: [ { line: up } ] } }
      - { id: c, watch: { log: /var/log/c, since: one, expect: [ { line: up } ] } }
# wrong: not-parallel 9:33
# wrong: not-parallel 13:39
# wrong: not-parallel 14:64
# wrong: not-parallel 15:33
# wrong: not-parallel 15:48
# wrong: not-parallel 16:19
# wrong: not-parallel 17:57
# wrong: not-parallel 18:15
# wrong: not-parallel 19:15
# wrong: not-parallel 20:15
# wrong: not-parallel 21:15
# wrong: not-parallel 22:15
# wrong: only-on-group 25:30
# wrong: not-parallel 26:9
