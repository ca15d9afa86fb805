# The judge did not know that a failed second attempt makes a retry repeat the command.
webs: 1
book:
  steps:
  - id: 1
    hosts: web
    verify:
      effect: 1
    body:
      change:
        rerun: retried
accidents:
- strikes:
    at:
      step: 1
      writes: 2
    blow:
      amnesia: 1
