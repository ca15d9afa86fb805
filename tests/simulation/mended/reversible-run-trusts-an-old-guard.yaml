# A reversible run does not ask its guards again after a gap.
webs: 2
book:
  steps:
    - id: 7
      hosts: web
      body: require
    - id: 8
      body: manual
    - id: 9
      hosts:
        one: 0
      body:
        change: {}
accidents:
  - world_moves:
      gap: 0
      change:
        step: 7
        host: 2
        kind: falls_sick
