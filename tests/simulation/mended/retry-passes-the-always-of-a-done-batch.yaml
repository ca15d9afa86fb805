# A retry passed a failed `always`, since the `done_when` of its rolling group held.
webs: 1
book:
  steps:
  - id: 2
    hosts:
      one: 0
    tolerate: 2
    body:
      group:
        steps:
        - id: 11
          rolling: 1
          done_when: 12
          body:
            group:
              steps:
              - id: 12
                body:
                  change: {}
              always:
              - id: 15
                body:
                  change: {}
        - id: 17
          body:
            change: {}
        always:
        - id: 18
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 11
      writes: 3
    blow:
      amnesia: 0
