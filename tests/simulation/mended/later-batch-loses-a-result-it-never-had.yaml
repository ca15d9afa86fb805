# An undisturbed run asked about the result of a step on a host that it had not reached.
webs: 3
book:
  is_destructive: true
  steps:
  - id: 1
    hosts: web
    body: require
  - id: 3
    hosts: web
    rolling: 1
    verify:
      effect: 3
    body:
      change: {}
