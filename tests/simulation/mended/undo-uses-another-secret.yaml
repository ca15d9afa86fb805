# An undo gets another secret answer than the step that it takes back.
webs: 1
book:
  steps:
  - id: 10
    hosts:
      one: 0
    body: ask_secret
  - id: 11
    hosts:
      one: 0
    body:
      change:
        has_undo: true
        argument:
          output: 10
  - id: 12
    body:
      confirm: null
accidents:
- strikes:
    at: {}
    blow: kill
decisions:
- 0
- 0
- 0
- 0
- 0
- 11
