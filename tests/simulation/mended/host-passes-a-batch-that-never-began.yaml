# An outer group tolerates the failure of an inner one, and the other hosts go on without it.
webs: 2
book:
  steps:
    - id: 1
      hosts: web
      tolerate: 1
      body:
        group:
          steps:
            - id: 9
              rolling: 1
              body:
                group:
                  steps:
                    - id: 12
                      body: require
            - id: 14
              body: restart
start:
  - step: 12
    host: 1
    kind: falls_sick
