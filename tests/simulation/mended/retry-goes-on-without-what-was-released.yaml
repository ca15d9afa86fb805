# A retry does not see that `always` has run, if the failure was inside an inner group.
webs: 1
book:
  steps:
    - id: 1
      hosts:
        one: 0
      rolling: 2
      body:
        group:
          steps:
            - id: 2
              body:
                change: {}
            - id: 4
              body:
                group:
                  steps:
                    - id: 5
                      body: require
            - id: 9
              body:
                change: {}
          always:
            - id: 14
              body:
                change: {}
start:
  - step: 5
    host: 0
    kind: falls_sick
