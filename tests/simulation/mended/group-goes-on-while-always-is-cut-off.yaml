# A resume went on in a group whose `always` step had begun to release its lock.
webs: 1
book:
  steps:
  - id: 1
    body:
      group:
        steps:
        - id: 2
          hosts: web
          body:
            change: {}
        - id: 3
          hosts:
            one: 0
          body: require
        - id: 4
          hosts: web
          body:
            change: {}
        always:
        - id: 5
          hosts:
            one: 0
          body:
            change: {}
start:
- step: 3
  host: 0
  kind: falls_sick
accidents:
- strikes:
    at:
      step: 3
      delay: 53
    blow: kill
