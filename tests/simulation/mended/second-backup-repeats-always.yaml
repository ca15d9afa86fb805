# A backup that was made again counted as work in its group.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 3
    hosts:
      one: 0
    on_failure: continue
    body:
      group:
        steps:
        - id: 5
          body: backup
        always:
        - id: 10
          body:
            change: {}
        - id: 11
          body:
            change: {}
  - id: 14
    body:
      confirm: null
  - id: 15
    hosts: web
    body:
      change: {}
accidents:
- command_fails:
    step: 10
    host: 0
