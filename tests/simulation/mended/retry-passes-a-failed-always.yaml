# A retry ended well without the `always` step that had failed in an inner group.
webs: 1
book:
  steps:
  - id: 3
    hosts:
      one: 0
    rolling: 1
    body:
      group:
        steps:
        - id: 5
          rolling: 1
          body:
            group:
              steps:
              - id: 6
                body:
                  gather: {}
              always:
              - id: 10
                body:
                  change: {}
  - id: 15
    body:
      confirm: null
accidents:
- command_fails:
    step: 10
    host: 0
