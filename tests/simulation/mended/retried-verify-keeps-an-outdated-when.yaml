# Only `verify` had failed. Its retry ended well without the step that its change calls for.
webs: 2
book:
  steps:
  - id: 2
    hosts:
      one: 2
    on_failure: continue
    verify: healthy
    body:
      change: {}
  - id: 3
    hosts: web
    when:
      changed: 2
    body:
      change: {}
start:
- step: 2
  host: 2
  kind: falls_sick
