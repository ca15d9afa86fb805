# The guard held again, so a resume went on in the middle of the rollback.
webs: 1
book:
  undoes_on_failure: true
  steps:
  - id: 2
    hosts:
      one: 0
    body:
      change:
        has_undo: true
  - id: 3
    hosts:
      one: 0
    body:
      gather: {}
  - id: 4
    hosts:
      one: 0
    body: require
start:
- step: 4
  host: 0
  kind: falls_sick
accidents:
- strikes:
    at:
      step: 3
      delay: 109
    blow: hang_up
