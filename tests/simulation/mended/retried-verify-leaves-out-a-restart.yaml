# A tolerated host passed its `verify` in a retry, and never got its restart.
webs: 2
book:
  steps:
  - id: 2
    hosts: web
    tolerate: 2
    verify: healthy
    body:
      change: {}
  - id: 5
    hosts: web
    when:
      changed: 2
    body: restart
  - id: 7
    hosts: web
    body:
      change:
        argument:
          output: 2
start:
- step: 2
  host: 2
  kind: falls_sick
