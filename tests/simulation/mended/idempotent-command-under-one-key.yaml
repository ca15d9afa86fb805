# The judge compared the outcome with the first of two commands that had one key.
webs: 2
book:
  steps:
  - id: 7
    hosts:
      one: 0
    body:
      change: {}
  - id: 8
    hosts: web
    body:
      change:
        rerun: idempotent
accidents:
- strikes:
    at:
      step: 8
      writes: 2
    blow:
      amnesia: 2
- strikes:
    at:
      step: 7
      writes: 7
    blow: hang_up
