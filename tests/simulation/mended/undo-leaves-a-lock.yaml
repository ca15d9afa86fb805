# The undo of a killed run leaves its lock on a host that it has only read.
webs: 1
book:
  steps:
    - id: 1
      hosts:
        one: 1
      body:
        gather: {}
    - id: 3
      hosts:
        one: 0
      body:
        change:
          has_undo: true
accidents:
  - strikes:
      at:
        delay: 69
      blow: kill
decisions:
  - 0
  - 9
