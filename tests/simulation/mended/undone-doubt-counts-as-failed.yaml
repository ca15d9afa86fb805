# A command of unknown outcome was undone, and the printed resume left its host behind.
webs: 3
book:
  undoes_on_failure: true
  steps:
  - id: 1
    hosts: web
    tolerate: 2
    body:
      change:
        rerun: idempotent
        has_undo: true
  - id: 2
    hosts: web
    body:
      change: {}
accidents:
- strikes:
    at:
      step: 1
      writes: 2
    blow:
      reboot: 1
