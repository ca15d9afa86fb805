# The judge let a failed branch stop another only inside a batch.
webs: 2
book:
  steps:
  - id: 1
    body:
      group:
        is_parallel: true
        steps:
        - id: 2
          hosts:
            one: 0
          verify: healthy
          body: restart
        - id: 12
          hosts: web
          rolling: 1
          body:
            group:
              steps:
              - id: 14
                body:
                  change: {}
              always:
              - id: 17
                body:
                  change: {}
start:
- step: 2
  host: 0
  kind: falls_sick
