# A group counted as begun by a command that had never reached its host.
webs: 3
book:
  steps:
  - id: 2
    hosts: web
    rolling: 1
    body:
      group:
        steps:
        - id: 9
          body:
            group:
              steps:
              - id: 14
                done_when: 15
                body:
                  group:
                    steps:
                    - id: 15
                      body:
                        change: {}
start:
- step: 15
  host: 3
  kind: gains_effect
accidents:
- strikes:
    at:
      step: 9
    blow:
      outage: 3
