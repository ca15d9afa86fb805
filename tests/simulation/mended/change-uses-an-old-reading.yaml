# A reading changes during the question, and the command gets the old value.
webs: 1
book:
  is_destructive: true
  steps:
    - id: 1
      hosts:
        one: 0
      body:
        gather: {}
    - id: 17
      hosts: web
      body:
        change:
          argument:
            output: 1
accidents:
  - world_moves:
      gap: 0
      change:
        step: 1
        host: 0
        kind:
          reads: 1
