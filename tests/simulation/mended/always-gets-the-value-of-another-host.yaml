# `always` releases the lease of the other host, if only that has reached the step.
webs: 2
book:
  steps:
    - id: 3
      hosts: web
      body:
        group:
          steps:
            - id: 4
              tolerate: 2
              body:
                change: {}
            - id: 8
              body:
                change: {}
          always:
            - id: 9
              body:
                change:
                  argument:
                    output: 8
accidents:
  - command_fails:
      step: 4
      host: 1
