# One host fails `verify` at the first item, and the others get no second item.
webs: 2
book:
  is_destructive: true
  steps:
    - id: 3
      hosts:
        one: 0
      body:
        gather:
          is_list: true
    - id: 11
      hosts: web
      tolerate: 2
      body:
        group:
          steps:
            - id: 12
              each:
                items_of: 3
              verify: healthy
              body:
                group:
                  steps:
                    - id: 13
                      body:
                        change: {}
    - id: 16
      hosts: web
      body:
        change:
          has_undo: true
accidents:
  - world_moves:
      gap: 0
      change:
        step: 12
        host: 1
        kind: falls_sick
