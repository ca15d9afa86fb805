# A command that had never arrived was started, though its `done_when` held by then.
webs: 3
book:
  steps:
  - id: 1
    body:
      confirm: null
  - id: 2
    hosts: web
    done_when: 2
    body:
      change: {}
start:
- step: 2
  host: 3
  kind: gains_effect
- step: 2
  host: 1
  kind: gains_effect
accidents:
- world_moves:
    gap: 0
    change:
      step: 2
      host: 1
      kind: loses_effect
- strikes:
    at:
      step: 2
      writes: 2
    blow:
      reboot: 2
- strikes:
    at:
      step: 2
      writes: 2
      delay: 0
    blow: kill
