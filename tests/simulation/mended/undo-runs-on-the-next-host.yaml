# The undo for a host without a connection ran on the next host.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 2
    hosts: web
    body:
      change:
        has_undo: true
  - id: 3
    hosts:
      one: 0
    body: require
accidents:
- strikes:
    at:
      step: 3
      writes: 2
    blow:
      amnesia: 2
- world_moves:
    gap: 1
    change:
      step: 3
      host: 0
      kind: falls_sick
- strikes:
    at:
      step: 3
    blow: hang_up
- strikes:
    at: {}
    blow: hang_up
