# A host had failed in an inner `always`, and a resume asked for a task again to include it.
webs: 2
book:
  steps:
  - id: 4
    hosts: web
    rolling: 2
    body:
      group:
        steps:
        - id: 5
          rolling: 2
          body:
            group:
              steps:
              - id: 8
                body: manual
              always:
              - id: 11
                body:
                  change: {}
        - id: 13
          body: manual
        always:
        - id: 16
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 16
      writes: 2
    blow: kill
- command_fails:
    step: 11
    host: 2
