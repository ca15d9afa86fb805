# The judge did not know that a retry which was cut off has already recorded the restart.
webs: 2
book:
  undoes_on_failure: true
  steps:
  - id: 2
    hosts:
      one: 1
    body:
      gather: {}
  - id: 3
    hosts:
      one: 0
    body: require
  - id: 4
    body: manual
  - id: 5
    hosts: web
    body: restart
accidents:
- strikes:
    at:
      step: 2
      after: 1
      writes: 6
    blow: hang_up
- command_fails:
    step: 5
    host: 1
