# A colleague has changed the hosts since, and the retry does not say so.
webs: 1
book:
  steps:
    - id: 1
      hosts: web
      body:
        change: {}
    - id: 5
      hosts:
        one: 0
      body: require
    - id: 7
      body:
        confirm: null
    - id: 12
      hosts: web
      body:
        change: {}
accidents:
  - strikes:
      at:
        step: 5
      blow:
        colleague:
          takes_over: true
