# An `always` step was cut off, and then counted for the steps that the resume ran before it.
webs: 3
book:
  steps:
  - id: 2
    body:
      group:
        steps:
        - id: 6
          hosts: web
          body: require
        - id: 7
          hosts: web
          body:
            change: {}
        always:
        - id: 16
          hosts: web
          body:
            change: {}
accidents:
- strikes:
    at: {}
    blow: ctrl_c
- strikes:
    at:
      step: 6
    blow:
      amnesia: 2
- strikes:
    at:
      step: 16
      writes: 5
    blow: hang_up
