# A colleague takes over a run that has stopped in a round with `always` steps.
webs: 1
book:
  steps:
  - id: 2
    hosts: web
    each:
      rounds:
        until: 16
        last: 0
    body:
      group:
        steps:
        - id: 3
          body:
            group:
              steps:
              - id: 5
                body:
                  change: {}
              always:
              - id: 11
                body:
                  change: {}
              - id: 12
                when:
                  changed: 11
                body:
                  change: {}
        - id: 13
          body:
            group:
              steps:
              - id: 14
                body:
                  change: {}
accidents:
- strikes:
    at:
      step: 13
    blow:
      colleague:
        takes_over: true
