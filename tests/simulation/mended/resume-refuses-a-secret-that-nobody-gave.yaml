# A resume said that a step had run with another answer, though it had not asked.
webs: 1
book:
  steps:
  - id: 6
    body: ask_secret
  - id: 9
    hosts: web
    body:
      change:
        argument:
          output: 6
  - id: 15
    hosts:
      one: 0
    body:
      change: {}
accidents:
- strikes:
    at:
      step: 15
    blow: kill
