# A group had left a host out by `done_when`, and did not ask again after a gate.
webs: 2
book:
  steps:
  - id: 1
    hosts: web
    done_when: 4
    body:
      group:
        steps:
        - id: 3
          body:
            confirm: null
        - id: 4
          body:
            change: {}
start:
- step: 4
  host: 2
  kind: gains_effect
accidents:
- world_moves:
    gap: 0
    change:
      step: 4
      host: 2
      kind: loses_effect
