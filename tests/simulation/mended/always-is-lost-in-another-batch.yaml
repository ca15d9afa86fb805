# A retry moved a host to another batch, where its `always` step did not run again.
webs: 2
book:
  is_destructive: true
  undoes_on_failure: true
  steps:
  - id: 1
    hosts: web
    rolling: 2
    body:
      group:
        steps:
        - id: 3
          body: require
        - id: 5
          rolling: 1
          body:
            group:
              steps:
              - id: 6
                body: restart
              always:
              - id: 8
                body:
                  change: {}
  - id: 12
    hosts: web
    verify: healthy
    body:
      change: {}
start:
- step: 12
  host: 2
  kind: falls_sick
accidents:
- world_moves:
    gap: 1
    change:
      step: 3
      host: 1
      kind: falls_sick
decisions:
- 0
- 0
- 2
