# Such a step keeps the outcome of the first batch in the second.
webs: 3
book:
  steps:
    - id: 4
      hosts: web
      rolling: 2
      body:
        group:
          steps:
            - id: 6
              hosts:
                one: 0
              rolling: 1
              done_when: 6
              body:
                change: {}
            - id: 10
              when:
                changed: 6
              body:
                change: {}
