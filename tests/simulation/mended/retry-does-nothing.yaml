# A resume passes a failed step by its `done_when`, and keeps the failure as its output.
webs: 2
book:
  steps:
    - id: 2
      hosts:
        one: 2
      done_when: 2
      body:
        change:
          rerun: retried
    - id: 3
      hosts: web
      body:
        change:
          argument:
            output: 2
accidents:
  - strikes:
      at:
        step: 3
      blow: kill
  - command_fails:
      step: 2
      host: 2
      has_effect: true
