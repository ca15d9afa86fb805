# A guard fails in a round, inside a group with `on_failure: continue`.
webs: 1
book:
  steps:
  - id: 2
    hosts:
      one: 0
    each:
      rounds:
        until: 12
        last: 0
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
          body:
            change: {}
start:
- step: 6
  host: 0
  kind: falls_sick
