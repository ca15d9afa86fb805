# Each new reading failed in other words, so the confirmation came again.
webs: 1
book:
  steps:
  - id: 2
    hosts:
      one: 0
    body:
      gather: {}
  - id: 4
    hosts:
      one: 1
    body:
      gather:
        is_list: true
  - id: 8
    each:
      items_of: 4
    body:
      group:
        steps:
        - id: 11
          body:
            confirm: 2
        - id: 12
          hosts: web
          body: backup
accidents:
- strikes:
    at:
      step: 11
      after: 1
    blow:
      outage: 0
