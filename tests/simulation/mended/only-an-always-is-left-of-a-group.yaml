# An undone group counted as half done by its `always`, and ignored its `when`.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 4
    hosts:
      one: 2
    on_failure: continue
    body:
      change:
        has_undo: true
  - id: 5
    when:
      changed: 4
    body:
      group:
        steps:
        - id: 6
          hosts:
            one: 1
          body:
            group:
              steps:
              - id: 7
                body:
                  change:
                    has_undo: true
              always:
              - id: 8
                body:
                  change: {}
        - id: 11
          hosts: web
          on_failure: continue
          body:
            use:
            - id: 12
              body: require
        - id: 15
          hosts:
            one: 0
          body:
            change:
              has_undo: true
accidents:
- command_fails:
    step: 4
    host: 2
    after: 1
- strikes:
    at:
      step: 4
      writes: 2
    blow:
      reboot: 2
