# A list that two loops use changes while a question in the second one is open.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 2
    hosts:
      one: 2
    body:
      gather:
        is_list: true
  - id: 5
    hosts: web
    each:
      items_of: 2
    body:
      change: {}
  - id: 9
    each:
      items_of: 2
    body:
      group:
        steps:
        - id: 12
          body:
            choose: 2
        - id: 14
          hosts: web
          body:
            change: {}
accidents:
- world_moves:
    gap: 1
    change:
      step: 2
      host: 2
      kind:
        reads: 2
