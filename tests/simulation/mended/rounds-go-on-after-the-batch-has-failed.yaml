# A host had failed in another branch, and still got the `always` steps of further rounds.
webs: 3
book:
  steps:
  - id: 2
    hosts: web
    rolling: 1
    body:
      group:
        is_parallel: true
        steps:
        - id: 3
          each:
            rounds:
              until: 6
              last: 0
          body:
            group:
              steps:
              - id: 4
                body:
                  change: {}
              - id: 6
                body:
                  change: {}
              always:
              - id: 7
                body:
                  change: {}
        - id: 11
          body: require
accidents:
- world_moves:
    gap: 0
    change:
      step: 11
      host: 3
      kind: falls_sick
- strikes:
    at: {}
    blow:
      colleague:
        takes_over: true
