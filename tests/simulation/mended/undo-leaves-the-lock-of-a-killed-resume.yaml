# An undo took the end of the first process for that of the run, and left a host locked.
webs: 1
book:
  steps:
  - id: 3
    hosts:
      one: 0
    body:
      gather:
        is_list: true
  - id: 4
    each:
      items_of: 3
    body:
      group:
        steps:
        - id: 7
          hosts:
            one: 0
          body:
            change:
              has_undo: true
        - id: 8
          hosts:
            one: 0
          body: require
        - id: 9
          body:
            choose: 3
        always:
        - id: 11
          hosts: web
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 9
    blow: kill
- strikes:
    at:
      step: 8
      after: 1
    blow: kill
- strikes:
    at: {}
    blow: ctrl_c
decisions:
- 0
- 0
- 0
- 0
- 0
- 0
- 1
