# A host leaves by another branch, so a resume never asks what became of its command.
webs: 2
book:
  steps:
    - id: 3
      hosts: web
      body:
        group:
          is_parallel: true
          steps:
            - id: 4
              each:
                items: 2
              body:
                group:
                  steps:
                    - id: 5
                      body: restart
            - id: 8
              tolerate: 2
              body:
                group:
                  is_parallel: true
                  steps:
                    - id: 9
                      body: require
                    - id: 10
                      each:
                        items: 2
                      body:
                        change: {}
start:
  - step: 9
    host: 2
    kind: falls_sick
accidents:
  - strikes:
      at:
        delay: 82
      blow: hang_up
decisions:
  - 10
