# The guard held again, so a resume went on after half of the rollback.
webs: 1
book:
  undoes_on_failure: true
  steps:
  - id: 1
    hosts: web
    each:
      items: 2
    body:
      change:
        has_undo: true
  - id: 2
    hosts:
      one: 1
    body: require
accidents:
- strikes:
    at:
      step: 2
      delay: 228
    blow: kill
- world_moves:
    gap: 0
    change:
      step: 2
      host: 1
      kind: falls_sick
- strikes:
    at: {}
    blow: hang_up
