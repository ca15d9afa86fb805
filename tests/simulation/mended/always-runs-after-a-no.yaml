# A no to the question of a destructive run still ran the `always` of another branch.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 1
    hosts: web
    body:
      group:
        is_parallel: true
        steps:
        - id: 2
          body:
            change: {}
        - id: 3
          body:
            group:
              steps:
              - id: 4
                body:
                  change: {}
              always:
              - id: 5
                body:
                  change: {}
decisions:
- 5
