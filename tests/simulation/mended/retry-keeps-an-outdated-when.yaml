# A failure was passed by `continue` and retried, and the step that its change calls for never ran.
webs: 2
book:
  steps:
  - id: 2
    hosts: web
    on_failure: continue
    body:
      change: {}
  - id: 3
    hosts: web
    when:
      changed: 2
    body:
      change: {}
accidents:
- command_fails:
    step: 2
    host: 2
