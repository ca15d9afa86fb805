# Each new reading failed in other words, so the question about a command came again.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 2
    hosts: web
    body:
      gather: {}
  - id: 11
    hosts:
      one: 0
    body:
      change: {}
  - id: 15
    hosts: web
    each:
      rounds:
        until: 15
        last: 0
    body:
      change:
        argument:
          output: 2
accidents:
- strikes:
    at:
      step: 11
    blow:
      outage: 1
