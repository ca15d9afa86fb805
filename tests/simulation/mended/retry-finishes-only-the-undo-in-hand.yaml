# The judge wanted a retry to undo the older steps too, which were still whole.
webs: 1
book:
  is_destructive: true
  undoes_on_failure: true
  steps:
  - id: 8
    hosts:
      one: 0
    body:
      change:
        has_undo: true
  - id: 11
    hosts:
      one: 0
    body:
      change:
        has_undo: true
  - id: 12
    hosts:
      one: 0
    body:
      gather: {}
  - id: 17
    hosts:
      one: 0
    each:
      rounds:
        until: 17
        last: 1
    body:
      change: {}
accidents:
- strikes:
    at:
      step: 12
    blow:
      amnesia: 0
decisions:
- 0
- 0
- 4
