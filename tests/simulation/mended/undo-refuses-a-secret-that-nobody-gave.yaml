# An undo said that a step had run with another answer, though it had not asked.
webs: 1
book:
  steps:
  - id: 1
    body: ask_secret
  - id: 3
    body:
      confirm: null
  - id: 6
    body:
      confirm: null
  - id: 10
    hosts:
      one: 0
    body:
      change: {}
  - id: 11
    hosts:
      one: 0
    body: restart
  - id: 14
    hosts:
      one: 0
    body:
      change:
        argument:
          output: 1
accidents:
- command_fails:
    step: 10
    host: 0
decisions:
- 0
- 0
- 0
- 0
- 0
- 0
- 0
- 3
