# The printed retry failed each time for want of an output whose failure was tolerated.
webs: 1
book:
  steps:
  - id: 1
    hosts:
      one: 0
    tolerate: 2
    verify: healthy
    body:
      change: {}
  - id: 2
    hosts: web
    body:
      change:
        argument:
          output: 1
start:
- step: 1
  host: 0
  kind: falls_sick
