# The same `done_when` was not asked again after the question of a destructive run.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 1
    hosts: web
    done_when: 13
    body:
      group:
        steps:
        - id: 12
          body: restart
start:
- step: 13
  host: 2
  kind: gains_effect
accidents:
- world_moves:
    gap: 0
    change:
      step: 13
      host: 2
      kind: loses_effect
