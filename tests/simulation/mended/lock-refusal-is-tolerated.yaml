# A refusal by a lock counts as a failed host, so the run ends well without its step.
webs: 1
book:
  steps:
    - id: 1
      hosts: web
      tolerate: 1
      body: restart
accidents:
  - strikes:
      at: {}
      blow:
        colleague:
          takes_over: true
