# A backup that was made again after an `always` is not one that it has reversed.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 1
    on_failure: undo
    body:
      group:
        steps:
        - id: 3
          hosts: web
          body:
            group:
              steps:
              - id: 5
                body:
                  confirm: null
              - id: 6
                body: backup
              - id: 7
                body:
                  change:
                    has_undo: true
              always:
              - id: 8
                body:
                  change: {}
        - id: 10
          body:
            group:
              steps:
              - id: 11
                body:
                  confirm: null
              - id: 13
                body: manual
              always:
              - id: 15
                hosts:
                  one: 0
                body:
                  change: {}
decisions:
- 0
- 0
- 5
