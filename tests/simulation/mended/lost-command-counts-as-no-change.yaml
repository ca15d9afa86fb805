# The same ends with exit 4, which says that nothing was changed.
webs: 1
book:
  steps:
    - id: 4
      hosts:
        one: 0
      body:
        change: {}
accidents:
  - strikes:
      at:
        delay: 90
      blow:
        amnesia: 0
