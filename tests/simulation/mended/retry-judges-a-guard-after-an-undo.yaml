# The judge did not know that a retry asks a guard again after an undo.
webs: 2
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
    hosts: web
    body: require
  - id: 12
    hosts: web
    body:
      change:
        has_undo: true
accidents:
- world_moves:
    gap: 1
    change:
      step: 3
      host: 2
      kind: falls_sick
- strikes:
    at: {}
    blow: kill
- command_fails:
    step: 12
    host: 2
