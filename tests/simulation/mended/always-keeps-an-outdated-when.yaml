# A retry passed a `verify`, and the `always` step that depends on that did not run.
webs: 1
book:
  steps:
  - id: 3
    hosts:
      one: 0
    rolling: 2
    body:
      group:
        steps:
        - id: 11
          verify: healthy
          body:
            change: {}
        always:
        - id: 12
          when:
            changed: 11
          body:
            change: {}
  - id: 13
    hosts: web
    body:
      change: {}
accidents:
- strikes:
    at: {}
    blow: kill
- strikes:
    at:
      writes: 2
    blow: kill
- world_moves:
    gap: 1
    change:
      step: 11
      host: 0
      kind: falls_sick
