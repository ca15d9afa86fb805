# A retry needs no new backup of a host whose data the step has already destroyed.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 1
    hosts: web
    body: backup
  - id: 2
    hosts: web
    body:
      change: {}
accidents:
- world_moves:
    gap: 1
    change:
      step: 1
      host: 2
      kind: takes_writes
- command_fails:
    step: 2
    host: 1
