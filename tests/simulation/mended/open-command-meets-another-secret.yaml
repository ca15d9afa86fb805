# A resume with another answer said that the step had changed, and not why.
webs: 1
book:
  steps:
  - id: 1
    body: ask_secret
  - id: 3
    hosts:
      one: 0
    body:
      change: {}
  - id: 4
    hosts:
      one: 0
    body: restart
  - id: 5
    hosts:
      one: 0
    body:
      change:
        argument:
          output: 1
accidents:
- strikes:
    at: {}
    blow: ctrl_c
- strikes:
    at:
      step: 4
      writes: 6
      delay: 0
    blow: kill
decisions:
- 0
- 0
- 7
