# Inside `repeat`, the second look at a question has lost the outputs from before the loop.
webs: 1
book:
  is_destructive: true
  steps:
    - id: 1
      hosts:
        one: 0
      body:
        gather: {}
    - id: 2
      hosts: web
      body:
        gather: {}
    - id: 4
      body:
        pick_usual: 2
    - id: 6
      hosts:
        picked: 4
      each:
        rounds:
          until: 9
          last: 0
      body:
        group:
          steps:
            - id: 8
              body:
                confirm: 1
            - id: 9
              body:
                change: {}
