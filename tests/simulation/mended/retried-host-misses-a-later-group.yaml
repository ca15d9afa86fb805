# A host was retried at its tolerated failure, and missed the group that had gone on without it.
webs: 2
book:
  steps:
  - id: 3
    hosts:
      one: 0
    body:
      group:
        steps:
        - id: 4
          hosts: web
          tolerate: 1
          body:
            change: {}
        - id: 5
          body:
            group:
              steps:
              - id: 6
                hosts: web
                body:
                  change: {}
        - id: 9
          body:
            change: {}
accidents:
- command_fails:
    step: 4
    host: 2
- command_fails:
    step: 9
    host: 0
