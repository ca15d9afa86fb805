# An undo took back two items, and the retry did only the failed one again.
webs: 1
book:
  steps:
  - id: 1
    hosts:
      one: 0
    body:
      gather:
        is_list: true
  - id: 4
    hosts:
      one: 0
    body:
      group:
        steps:
        - id: 5
          each:
            items_of: 1
          on_failure: continue
          body:
            group:
              steps:
              - id: 6
                rolling: 1
                on_failure: undo
                body:
                  group:
                    steps:
                    - id: 7
                      body:
                        change:
                          has_undo: true
accidents:
- command_fails:
    step: 7
    host: 0
    after: 1
