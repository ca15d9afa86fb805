# In a loop, an undo gets the list of all outputs of an earlier step, and fails.
webs: 2
book:
  steps:
    - id: 8
      body:
        confirm: null
    - id: 11
      hosts: web
      each:
        items: 2
      body:
        group:
          steps:
            - id: 13
              body:
                change:
                  has_undo: true
            - id: 14
              body:
                change:
                  has_undo: true
                  argument:
                    output: 13
accidents:
  - world_moves:
      gap: 0
      change:
        step: 6
        host: 3
        kind:
          reads: 1
decisions:
  - 0
  - 0
  - 1
