# The judge took the restart of the second item for that of the first.
webs: 3
book:
  steps:
  - id: 1
    hosts:
      one: 0
    body: restart
  - id: 2
    hosts: web
    each:
      items: 2
    body:
      group:
        steps:
        - id: 3
          body: ask_secret
        - id: 4
          on_failure: continue
          body: restart
accidents:
- strikes:
    at:
      step: 3
    blow:
      reboot: 3
