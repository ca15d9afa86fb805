# On a resume, a host that had failed the last check of a group also left the group around it.
webs: 2
book:
  steps:
  - id: 1
    hosts: web
    each:
      items: 2
    tolerate: 2
    body:
      group:
        steps:
        - id: 3
          tolerate: 2
          verify: healthy
          body:
            group:
              steps:
              - id: 4
                body:
                  gather: {}
        - id: 9
          body:
            group:
              steps:
              - id: 10
                body: restart
              - id: 11
                body: restart
start:
- step: 3
  host: 2
  kind: falls_sick
accidents:
- strikes:
    at:
      step: 9
    blow: hang_up
