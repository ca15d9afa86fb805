# A retry ended well without the later batches of an inner group.
webs: 3
book:
  steps:
  - id: 3
    hosts:
      one: 3
    rolling: 1
    body:
      group:
        steps:
        - id: 5
          hosts: web
          rolling: 1
          body:
            group:
              steps:
              - id: 6
                body:
                  change: {}
              - id: 7
                hosts:
                  one: 3
                body: require
  - id: 13
    hosts: web
    body:
      change: {}
start:
- step: 7
  host: 3
  kind: falls_sick
