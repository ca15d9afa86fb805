# The outcome of a second backup is unknown, and `on_failure: continue` goes on.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 3
    hosts: web
    body: backup
  - id: 8
    hosts:
      one: 0
    on_failure: continue
    body:
      group:
        steps:
        - id: 11
          body:
            change: {}
  - id: 13
    body:
      confirm: null
accidents:
- strikes:
    at:
      delay: 209
    blow:
      reboot: 2
