# A reading was not repeated after the question about a takeover.
webs: 1
book:
  steps:
  - id: 1
    hosts:
      one: 0
    body:
      gather: {}
  - id: 2
    hosts:
      one: 0
    body:
      change:
        rerun: retried
        argument:
          output: 1
  - id: 3
    hosts:
      one: 0
    body:
      change: {}
accidents:
- strikes:
    at:
      writes: 7
    blow:
      reboot: 0
- world_moves:
    gap: 2
    change:
      step: 1
      host: 0
      kind:
        reads: 2
- command_fails:
    step: 3
    host: 0
decisions:
- 0
- 0
- 0
- 11
