# A question about another run may come in the middle of a new one.
webs: 1
book:
  steps:
  - id: 5
    hosts:
      one: 0
    body:
      group:
        steps:
        - id: 10
          body:
            change: {}
        always:
        - id: 11
          done_when: 11
          body:
            change: {}
        - id: 12
          when:
            changed: 11
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 11
      writes: 2
    blow: hang_up
decisions:
- 0
- 11
- 0
- 4
