# A branch ends between two batches, since another has lost the last host of their group.
webs: 2
book:
  steps:
  - id: 1
    hosts:
      one: 0
    body:
      gather:
        is_list: true
  - id: 3
    body:
      choose: 1
  - id: 4
    hosts:
      one: 0
    rolling: 2
    on_failure: undo
    body:
      group:
        is_parallel: true
        steps:
        - id: 8
          body:
            change:
              has_undo: true
        - id: 11
          body:
            group:
              steps:
              - id: 14
                hosts: web
                rolling: 1
                body:
                  change: {}
              always:
              - id: 15
                body:
                  change: {}
accidents:
- command_fails:
    step: 8
    host: 0
- world_moves:
    gap: 0
    change:
      step: 6
      host: 3
      kind: falls_sick
