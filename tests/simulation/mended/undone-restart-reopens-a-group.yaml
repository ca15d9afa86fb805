# An undone restart opens a finished group again, whose `always` has run.
webs: 1
book:
  undoes_on_failure: true
  steps:
  - id: 2
    hosts: web
    body:
      gather: {}
  - id: 4
    body:
      pick_usual: 2
  - id: 6
    hosts:
      picked: 4
    body:
      group:
        steps:
        - id: 8
          body:
            change: {}
        - id: 12
          body: restart
        always:
        - id: 16
          body:
            change: {}
  - id: 17
    hosts:
      picked: 4
    body:
      change: {}
accidents:
- command_fails:
    step: 17
    host: 1
