# An undo of two batches has the outputs of the first in both.
webs: 3
book:
  undoes_on_failure: true
  steps:
    - id: 1
      hosts: web
      rolling: 2
      body:
        group:
          steps:
            - id: 2
              hosts:
                one: 0
              done_when: 2
              body:
                change: {}
            - id: 7
              body:
                change:
                  has_undo: true
                  argument:
                    output: 2
    - id: 13
      hosts:
        one: 0
      body:
        change: {}
accidents:
  - command_fails:
      step: 13
      host: 0
