# A step that a person has skipped runs again after the next failure and undo.
webs: 3
book:
  undoes_on_failure: true
  steps:
    - id: 1
      body:
        confirm: null
    - id: 2
      hosts:
        one: 0
      verify: healthy
      body: restart
    - id: 3
      hosts: web
      body: restart
start:
  - step: 2
    host: 0
    kind: falls_sick
accidents:
  - command_fails:
      step: 3
      host: 3
decisions:
  - 0
  - 0
  - 1
