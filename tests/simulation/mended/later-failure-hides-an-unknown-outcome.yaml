# The printed retry failed each time, and nothing said to mark the command that had been passed.
webs: 3
book:
  steps:
  - id: 2
    hosts: web
    on_failure: continue
    body:
      change: {}
  - id: 5
    hosts: web
    body:
      change:
        argument:
          output: 2
accidents:
- strikes:
    at: {}
    blow:
      outage: 1
- command_fails:
    step: 2
    host: 1
- strikes:
    at:
      step: 5
      after: 1
      writes: 3
      delay: 33
    blow:
      amnesia: 3
- strikes:
    at: {}
    blow: hang_up
decisions:
- 4
- 0
- 0
- 0
- 0
- 7
