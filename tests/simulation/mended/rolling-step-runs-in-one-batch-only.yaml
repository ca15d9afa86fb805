# A step with `rolling` on the load balancer runs in the first batch of its group only.
webs: 2
book:
  steps:
    - id: 9
      hosts: web
      rolling: 1
      body:
        group:
          steps:
            - id: 10
              hosts:
                one: 0
              rolling: 2
              body:
                change: {}
    - id: 13
      hosts:
        one: 2
      body:
        change: {}
accidents:
  - command_fails:
      step: 13
      host: 2
