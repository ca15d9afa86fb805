# A host takes no further round once it has failed in another branch.
webs: 3
book:
  steps:
  - id: 5
    hosts: web
    rolling: 2
    on_failure: continue
    body:
      group:
        is_parallel: true
        steps:
        - id: 6
          each:
            rounds:
              until: 6
              last: 1
          body:
            change: {}
        - id: 7
          body: require
  - id: 11
    hosts: web
    body: backup
start:
- step: 7
  host: 3
  kind: falls_sick
