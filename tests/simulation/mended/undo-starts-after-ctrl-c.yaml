# `on_failure: undo` starts after Ctrl-C.
webs: 3
book:
  undoes_on_failure: true
  steps:
    - id: 1
      hosts:
        one: 0
      each:
        rounds:
          until: 1
          last: 1
      body:
        change:
          has_undo: true
    - id: 2
      hosts: web
      body: require
start:
  - step: 2
    host: 3
    kind: falls_sick
accidents:
  - strikes:
      at:
        step: 1
        after: 1
      blow: ctrl_c
