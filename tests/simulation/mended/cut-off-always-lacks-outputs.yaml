# A resume that only finished `always` lacked the outputs of the group, and stopped for ever.
webs: 2
book:
  steps:
  - id: 1
    body:
      group:
        steps:
        - id: 2
          hosts: web
          body:
            change: {}
        - id: 4
          hosts:
            one: 2
          verify: healthy
          body:
            change: {}
        always:
        - id: 5
          hosts: web
          body:
            change:
              argument:
                output: 2
start:
- step: 4
  host: 2
  kind: falls_sick
accidents:
- strikes:
    at:
      step: 4
      writes: 7
    blow: hang_up
