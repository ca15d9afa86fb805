# Two branches of a destructive run hung before its question.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 4
    hosts:
      one: 1
    body:
      group:
        is_parallel: true
        steps:
        - id: 5
          body:
            change: {}
        - id: 6
          body:
            group:
              is_parallel: true
              steps:
              - id: 7
                body:
                  change: {}
              - id: 14
                body: require
start:
- step: 14
  host: 1
  kind: falls_sick
accidents:
- strikes:
    at:
      writes: 3
      delay: 222
    blow: kill
- strikes:
    at: {}
    blow: hang_up
decisions:
- 10
