# The question shows the new pick, and a yes runs the step on the old one.
webs: 1
book:
  is_destructive: true
  steps:
    - id: 1
      hosts: web
      body:
        gather: {}
    - id: 3
      body:
        pick_usual: 1
    - id: 4
      hosts:
        picked: 3
      body:
        change:
          argument:
            output: 1
accidents:
  - world_moves:
      gap: 0
      change:
        step: 1
        host: 1
        kind:
          reads: 2
