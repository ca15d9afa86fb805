# A backup in a rolling group lacked the writes of a wait, and nobody was told.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 3
    hosts: web
    body:
      change:
        has_undo: true
  - id: 5
    hosts: web
    rolling: 2
    body:
      group:
        steps:
        - id: 8
          body: backup
  - id: 10
    body:
      confirm: null
  - id: 12
    hosts: web
    body:
      change: {}
accidents:
- command_fails:
    step: 3
    host: 2
- world_moves:
    gap: 2
    change:
      step: 8
      host: 2
      kind: takes_writes
- strikes:
    at: {}
    blow: kill
