# A question in a rolling group follows a choice, and the person does not simply go on.
webs: 3
book:
  steps:
  - id: 2
    hosts:
      one: 0
    body:
      gather:
        is_list: true
  - id: 4
    body:
      choose: 2
  - id: 5
    hosts: web
    rolling: 2
    body:
      group:
        steps:
        - id: 10
          body:
            confirm: null
        - id: 11
          hosts:
            one: 0
          body:
            change:
              has_undo: true
decisions:
- 0
- 0
- 0
- 0
- 5
