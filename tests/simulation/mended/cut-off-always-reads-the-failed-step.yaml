# An `always` that was cut off could not be rendered again, since it reads the step that had failed.
webs: 1
book:
  steps:
  - id: 6
    hosts:
      one: 0
    body:
      group:
        steps:
        - id: 8
          body:
            change: {}
        always:
        - id: 11
          body:
            change:
              argument:
                output: 8
accidents:
- strikes:
    at:
      delay: 191
    blow: kill
- command_fails:
    step: 8
    host: 0
