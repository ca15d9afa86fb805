# A guard was not asked again on a host that had left an earlier group.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 1
    hosts: web
    tolerate: 1
    body:
      group:
        steps:
        - id: 2
          body: require
  - id: 3
    hosts: web
    body: require
  - id: 4
    body:
      confirm: null
  - id: 5
    hosts: web
    body:
      change: {}
start:
- step: 2
  host: 1
  kind: falls_sick
accidents:
- world_moves:
    gap: 0
    change:
      step: 3
      host: 1
      kind: falls_sick
