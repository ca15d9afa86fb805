# The only host of a group was away, as tolerated, and its steps on other hosts ran all the same.
webs: 1
book:
  is_destructive: true
  steps:
  - id: 1
    hosts:
      one: 1
    body:
      change: {}
  - id: 4
    hosts:
      one: 0
    tolerate: 1
    body:
      group:
        steps:
        - id: 5
          body:
            change: {}
        - id: 7
          hosts: web
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 1
      writes: 3
    blow:
      outage: 0
decisions:
- 0
- 7
