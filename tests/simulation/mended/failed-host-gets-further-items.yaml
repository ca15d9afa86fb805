# A host had left its group, and still got the next item.
webs: 1
book:
  steps:
  - id: 2
    body:
      group:
        steps:
        - id: 5
          hosts:
            one: 0
          each:
            items: 2
          tolerate: 2
          body:
            change: {}
accidents:
- command_fails:
    step: 5
    host: 0
