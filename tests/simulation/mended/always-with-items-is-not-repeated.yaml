# An `always` step with `for_each` does not run again after a resume has changed the host.
webs: 1
book:
  steps:
    - id: 3
      hosts: web
      body:
        group:
          steps:
            - id: 5
              body: require
            - id: 8
              body:
                change: {}
          always:
            - id: 12
              each:
                items: 2
              body:
                change: {}
start:
  - step: 5
    host: 1
    kind: falls_sick
