# An undo asked for the secret of a loop, and did not give it to the item.
webs: 2
book:
  steps:
  - id: 2
    each:
      items: 2
    body:
      group:
        steps:
        - id: 4
          hosts: web
          body:
            change:
              has_undo: true
        - id: 5
          hosts: web
          body: ask_secret
        - id: 6
          hosts: web
          body: require
        - id: 7
          hosts: web
          body:
            change:
              has_undo: true
              argument:
                output: 5
accidents:
- strikes:
    at:
      step: 6
    blow:
      colleague:
        takes_over: true
decisions:
- 0
- 0
- 10
