# A host loses its records under a command. That counts as not started, and a retry runs it twice.
webs: 2
book:
  steps:
    - id: 6
      hosts: web
      body:
        change: {}
accidents:
  - strikes:
      at:
        step: 6
        writes: 2
      blow:
        amnesia: 1
