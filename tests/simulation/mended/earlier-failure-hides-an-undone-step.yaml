# A host had failed in one group, so the retry left its undone step of another as it was.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 1
    hosts:
      one: 0
    body:
      group:
        steps:
        - id: 2
          tolerate: 2
          body:
            group:
              steps:
              - id: 8
                body: require
        - id: 12
          body:
            change:
              has_undo: true
  - id: 14
    hosts:
      one: 0
    body: require
  - id: 15
    hosts: web
    body: backup
accidents:
- strikes:
    at: {}
    blow: ctrl_c
- world_moves:
    gap: 0
    change:
      step: 8
      host: 0
      kind: falls_sick
- strikes:
    at:
      step: 14
    blow:
      outage: 2
