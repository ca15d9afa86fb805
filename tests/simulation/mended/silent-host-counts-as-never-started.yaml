# A resume could not ask a host about its command, and recorded that it had never begun.
webs: 2
book:
  steps:
  - id: 1
    hosts: web
    tolerate: 1
    body:
      change: {}
  - id: 2
    hosts: web
    body:
      change: {}
accidents:
- strikes:
    at:
      step: 1
      writes: 5
    blow:
      outage: 2
- strikes:
    at:
      step: 1
      writes: 2
    blow: kill
