# An unknown outcome caused an undo, and the printed resume took the undone steps for done.
webs: 3
book:
  steps:
  - id: 1
    hosts:
      one: 0
    body:
      gather:
        is_list: true
  - id: 3
    hosts: web
    rolling: 2
    body:
      group:
        steps:
        - id: 4
          body:
            gather: {}
        - id: 7
          on_failure: undo
          body:
            change:
              rerun: idempotent
              has_undo: true
        - id: 9
          hosts:
            one: 0
          body:
            change: {}
        - id: 10
          body:
            choose: 1
        always:
        - id: 14
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 4
      after: 2
      writes: 2
    blow:
      amnesia: 3
- strikes:
    at:
      step: 3
    blow:
      amnesia: 1
