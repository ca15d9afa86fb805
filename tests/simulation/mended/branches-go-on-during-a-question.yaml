# Other branches go on while one asks about an unfinished run.
webs: 1
book:
  steps:
  - id: 1
    hosts: web
    done_when: 1
    body:
      change: {}
  - id: 2
    hosts: web
    body:
      group:
        steps:
        - id: 3
          body:
            group:
              is_parallel: true
              steps:
              - id: 4
                body:
                  change: {}
              - id: 10
                when:
                  changed: 1
                body:
                  group:
                    steps:
                    - id: 11
                      hosts:
                        one: 0
                      body:
                        change: {}
        always:
        - id: 17
          body:
            change: {}
accidents:
- command_fails:
    step: 11
    host: 0
