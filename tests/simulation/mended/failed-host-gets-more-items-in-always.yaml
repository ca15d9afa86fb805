# A host fails at an item of an `always` step, and gets the next item.
webs: 3
book:
  steps:
  - id: 3
    hosts: web
    tolerate: 1
    body:
      group:
        steps:
        - id: 8
          body:
            group:
              steps:
              - id: 9
                body: require
              always:
              - id: 12
                each:
                  items: 2
                body:
                  change: {}
accidents:
- command_fails:
    step: 12
    host: 3
