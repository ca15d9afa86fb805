# A host failed in one branch, and its retry never got its batch of another.
webs: 2
book:
  steps:
  - id: 6
    hosts: web
    rolling: 2
    body:
      group:
        is_parallel: true
        steps:
        - id: 7
          body:
            change: {}
        - id: 8
          body:
            change: {}
        - id: 9
          rolling: 1
          body:
            change: {}
  - id: 12
    hosts: web
    body:
      change: {}
  - id: 16
    hosts:
      one: 0
    body:
      change: {}
accidents:
- command_fails:
    step: 8
    host: 2
- strikes:
    at:
      step: 16
    blow: hang_up
- command_fails:
    step: 7
    host: 1
