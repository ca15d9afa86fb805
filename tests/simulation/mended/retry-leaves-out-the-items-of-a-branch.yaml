# A host failed in one branch, and its retry never got the later items of another.
webs: 1
book:
  steps:
  - id: 2
    hosts:
      one: 1
    rolling: 1
    body:
      group:
        is_parallel: true
        steps:
        - id: 5
          each:
            items: 2
          body:
            change: {}
        - id: 8
          verify: healthy
          body:
            change: {}
start:
- step: 8
  host: 1
  kind: falls_sick
