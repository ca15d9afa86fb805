# An `always` with `repeat` failed the second time, and the retry took the first time for it.
webs: 2
book:
  steps:
  - id: 4
    body:
      group:
        steps:
        - id: 5
          hosts:
            one: 0
          body:
            change: {}
        always:
        - id: 9
          hosts:
            one: 2
          each:
            rounds:
              until: 9
              last: 0
          body:
            change: {}
accidents:
- command_fails:
    step: 9
    host: 2
    after: 1
- command_fails:
    step: 5
    host: 0
