# A guard was not asked again on a host that had failed at an earlier step of a later item.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 3
    hosts:
      one: 0
    body:
      change: {}
  - id: 4
    hosts:
      one: 0
    each:
      items: 2
    body:
      group:
        steps:
        - id: 5
          rolling: 2
          on_failure: continue
          body:
            group:
              steps:
              - id: 7
                body: require
              - id: 9
                body:
                  change: {}
accidents:
- strikes:
    at:
      step: 7
      writes: 1
    blow:
      outage: 0
- world_moves:
    gap: 1
    change:
      step: 7
      host: 0
      kind: falls_sick
