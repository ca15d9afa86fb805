# A host that has failed the last check of its group stays out after `--skip`.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 1
    hosts:
      one: 0
    tolerate: 1
    verify: healthy
    body:
      group:
        steps:
        - id: 5
          body:
            change:
              has_undo: true
  - id: 6
    hosts: web
    body:
      change: {}
start:
- step: 1
  host: 0
  kind: falls_sick
accidents:
- command_fails:
    step: 6
    host: 2
decisions:
- 0
- 10
