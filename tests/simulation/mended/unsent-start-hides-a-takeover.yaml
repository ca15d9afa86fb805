# A start that never reached its host made the run look newer than the one that took over.
webs: 1
book:
  steps:
  - id: 3
    hosts:
      one: 0
    body: require
  - id: 5
    hosts: web
    body:
      group:
        steps:
        - id: 7
          body:
            change: {}
        always:
        - id: 10
          body:
            change: {}
  - id: 11
    hosts: web
    body:
      change: {}
accidents:
- strikes:
    at:
      step: 3
    blow: kill
- strikes:
    at:
      step: 10
    blow:
      colleague:
        takes_over: true
- strikes:
    at:
      step: 11
      writes: 2
    blow: kill
