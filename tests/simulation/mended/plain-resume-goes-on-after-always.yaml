# A plain resume went on in a group whose `always` had run.
webs: 2
book:
  steps:
  - id: 2
    hosts:
      one: 0
    each:
      rounds:
        until: 15
        last: 0
    body:
      group:
        steps:
        - id: 3
          on_failure: continue
          body:
            group:
              steps:
              - id: 5
                body:
                  change: {}
              - id: 6
                hosts: web
                body:
                  change:
                    rerun: retried
        always:
        - id: 16
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 3
      writes: 2
    blow:
      amnesia: 2
