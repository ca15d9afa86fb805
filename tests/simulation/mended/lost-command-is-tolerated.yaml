# The same counts as a failure that can be tolerated, though its outcome is unknown.
webs: 3
book:
  steps:
    - id: 3
      hosts: web
      tolerate: 1
      body:
        change: {}
accidents:
  - strikes:
      at:
        step: 3
        writes: 2
      blow:
        amnesia: 3
