# A retry could not finish an undo while an `always` step had no outcome.
webs: 1
book:
  steps:
  - id: 3
    hosts: web
    body:
      group:
        steps:
        - id: 4
          body: backup
        - id: 7
          on_failure: undo
          body:
            group:
              steps:
              - id: 9
                body: restart
        always:
        - id: 15
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 9
    blow:
      amnesia: 1
- strikes:
    at:
      step: 15
      writes: 1
      delay: 0
    blow: kill
