# The effect that `done_when` has seen goes away during the question.
webs: 2
book:
  is_destructive: true
  steps:
    - id: 2
      hosts: web
      done_when: 2
      body:
        change: {}
start:
  - step: 2
    host: 2
    kind: gains_effect
accidents:
  - strikes:
      at: {}
      blow: kill
  - world_moves:
      gap: 1
      change:
        step: 2
        host: 2
        kind: loses_effect
