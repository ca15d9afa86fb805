# After an undo of unknown outcome, refloat printed a retry that it then rejected.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 1
    body:
      group:
        steps:
        - id: 5
          hosts:
            one: 1
          body:
            change:
              has_undo: true
        always:
        - id: 16
          hosts: web
          body:
            change: {}
accidents:
- strikes:
    at:
      step: 16
      delay: 182
    blow:
      amnesia: 1
- strikes:
    at:
      writes: 5
    blow:
      outage: 2
