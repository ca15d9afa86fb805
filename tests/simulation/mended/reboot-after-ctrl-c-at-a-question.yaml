# Ctrl-C comes at a question, and the host reboots as the resume starts its command.
webs: 1
book:
  steps:
  - id: 1
    body:
      confirm: null
  - id: 2
    hosts: web
    body:
      change: {}
accidents:
- strikes:
    at:
      step: 1
      writes: 5
    blow: ctrl_c
- strikes:
    at:
      step: 2
      writes: 1
    blow:
      reboot: 0
