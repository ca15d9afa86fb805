# A retry gave the later items of a step another secret.
webs: 2
book:
  steps:
  - id: 1
    body:
      confirm: null
  - id: 2
    body: ask_secret
  - id: 3
    hosts: web
    each:
      items: 2
    body:
      change:
        argument:
          output: 2
accidents:
- command_fails:
    step: 3
    host: 2
- strikes:
    at:
      step: 3
    blow: kill
decisions:
- 0
- 0
- 0
- 0
- 0
- 0
- 0
- 1
