# Ctrl-C comes while the run waits for a lock, and the step starts all the same.
webs: 2
book:
  steps:
    - id: 1
      hosts:
        one: 0
      body:
        gather: {}
    - id: 3
      hosts: web
      body:
        change: {}
accidents:
  - strikes:
      at:
        delay: 133
      blow:
        blip: 1
  - strikes:
      at:
        delay: 124
      blow: ctrl_c
  - strikes:
      at:
        step: 1
      blow:
        reboot: 2
