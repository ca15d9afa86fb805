# A branch ends between two rounds, since another has lost the last host of their group.
webs: 1
book:
  steps:
  - id: 1
    hosts:
      one: 1
    tolerate: 2
    body:
      group:
        is_parallel: true
        steps:
        - id: 3
          on_failure: continue
          body:
            group:
              steps:
              - id: 5
                hosts:
                  one: 0
                body:
                  change: {}
        - id: 8
          each:
            rounds:
              until: 8
              last: 1
          body:
            change: {}
        - id: 13
          body: require
start:
- step: 13
  host: 1
  kind: falls_sick
accidents:
- command_fails:
    step: 5
    host: 0
