# A retry ended well without the round in which its host had failed.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 1
    hosts:
      one: 0
    rolling: 1
    on_failure: undo
    body:
      group:
        steps:
        - id: 3
          hosts: web
          each:
            rounds:
              until: 12
              last: 0
          body:
            group:
              is_parallel: true
              steps:
              - id: 6
                hosts:
                  one: 0
                tolerate: 2
                body:
                  group:
                    steps:
                    - id: 8
                      body:
                        change:
                          has_undo: true
                    - id: 9
                      body:
                        gather: {}
                    - id: 10
                      body:
                        change: {}
                    always:
                    - id: 11
                      body:
                        change: {}
              - id: 12
                body:
                  change: {}
        - id: 13
          body: backup
accidents:
- strikes:
    at:
      step: 9
    blow:
      colleague:
        takes_over: true
- strikes:
    at: {}
    blow: kill
decisions:
- 0
- 0
- 0
- 0
- 7
