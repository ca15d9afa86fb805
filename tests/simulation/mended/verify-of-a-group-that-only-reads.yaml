# The `verify` of a group without a change is not asked again.
webs: 2
book:
  steps:
  - id: 5
    hosts:
      one: 0
    on_failure: continue
    verify: healthy
    body:
      group:
        steps:
        - id: 6
          body: require
  - id: 19
    hosts:
      one: 1
    verify: healthy
    body:
      group:
        steps:
        - id: 20
          body:
            change: {}
  - id: 22
    hosts: web
    body: restart
accidents:
- strikes:
    at: {}
    blow:
      reboot: 0
- world_moves:
    gap: 1
    change:
      step: 19
      host: 1
      kind: falls_sick
- world_moves:
    gap: 2
    change:
      step: 5
      host: 0
      kind: falls_sick
- strikes:
    at: {}
    blow: ctrl_c
- strikes:
    at:
      step: 6
    blow: hang_up
