# A resume met an undo that was cut off, and reported a bug.
webs: 1
book:
  steps:
  - id: 2
    hosts: web
    rolling: 1
    on_failure: undo
    body:
      group:
        steps:
        - id: 4
          rolling: 1
          body:
            group:
              steps:
              - id: 5
                each:
                  items: 2
                verify: healthy
                body:
                  change:
                    has_undo: true
              - id: 6
                body: require
start:
- step: 5
  host: 1
  kind: falls_sick
accidents:
- strikes:
    at:
      step: 6
      writes: 4
    blow: hang_up
