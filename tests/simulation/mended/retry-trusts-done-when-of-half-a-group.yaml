# A host failed halfway through an inner group, whose `done_when` then hid the rest from the retry.
webs: 1
book:
  steps:
  - id: 4
    hosts: web
    body:
      change: {}
  - id: 5
    hosts: web
    rolling: 1
    body:
      group:
        steps:
        - id: 6
          done_when: 7
          body:
            group:
              steps:
              - id: 7
                body:
                  change: {}
              - id: 8
                body:
                  change: {}
  - id: 11
    body:
      confirm: null
accidents:
- strikes:
    at:
      step: 6
    blow:
      colleague:
        takes_over: true
