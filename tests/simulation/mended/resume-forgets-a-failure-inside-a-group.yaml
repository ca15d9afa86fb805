# After `on_failure: continue` in an inner group, a resume ends well without its steps.
webs: 1
book:
  steps:
    - id: 3
      hosts:
        one: 0
      body:
        group:
          steps:
            - id: 5
              on_failure: continue
              body:
                group:
                  steps:
                    - id: 6
                      body: require
                    - id: 7
                      body:
                        change: {}
    - id: 12
      hosts:
        one: 0
      body:
        change: {}
start:
  - step: 6
    host: 0
    kind: falls_sick
