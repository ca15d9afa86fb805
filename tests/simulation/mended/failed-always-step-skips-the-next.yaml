# A host failed at one `always` step of an inner group, and did not get the next.
webs: 1
book:
  steps:
  - id: 7
    hosts:
      one: 1
    rolling: 2
    body:
      group:
        steps:
        - id: 8
          body:
            group:
              steps:
              - id: 9
                body:
                  change: {}
              always:
              - id: 11
                body:
                  change: {}
              - id: 12
                body:
                  change: {}
accidents:
- command_fails:
    step: 11
    host: 1
