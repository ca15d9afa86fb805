# A host outside of the batches failed in one and succeeded in the next, and only one turn was undone.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 1
    hosts: web
    rolling: 1
    body:
      group:
        steps:
        - id: 4
          hosts:
            one: 0
          body:
            change:
              has_undo: true
        - id: 6
          body: manual
        - id: 12
          hosts:
            one: 0
          on_failure: continue
          body:
            change:
              has_undo: true
accidents:
- command_fails:
    step: 12
    host: 0
- world_moves:
    gap: 0
    change:
      step: 8
      host: 0
      kind:
        reads: 0
