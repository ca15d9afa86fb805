# A retry undid a step that an earlier retry had done anew.
webs: 1
book:
  steps:
  - id: 10
    hosts: web
    on_failure: undo
    body:
      change:
        runs_on_lb: true
        has_undo: true
  - id: 12
    body:
      confirm: null
accidents:
- strikes:
    at:
      step: 12
    blow: kill
- strikes:
    at:
      writes: 4
    blow:
      amnesia: 0
