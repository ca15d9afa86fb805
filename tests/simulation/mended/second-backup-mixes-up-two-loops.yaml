# The first batch of a step took that of an earlier group for its own, and could not save again.
webs: 3
book:
  is_destructive: true
  steps:
  - id: 6
    hosts: web
    rolling: 1
    body:
      group:
        steps:
        - id: 8
          body: backup
        - id: 9
          body:
            confirm: null
  - id: 15
    hosts:
      one: 3
    rolling: 1
    body:
      change: {}
