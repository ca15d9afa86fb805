# An undo does not ask for a secret answer again, and offers itself as the way on.
webs: 2
book:
  steps:
    - id: 2
      hosts:
        one: 2
      body: ask_secret
    - id: 3
      hosts:
        one: 2
      body:
        change:
          has_undo: true
          argument:
            output: 2
decisions:
  - 0
  - 0
  - 5
