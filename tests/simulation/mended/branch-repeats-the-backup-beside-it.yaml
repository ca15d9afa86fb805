# One branch made the backup of another again, while that was still open.
webs: 2
book:
  is_destructive: true
  steps:
  - id: 3
    hosts: web
    body: backup
  - id: 4
    hosts: web
    body:
      group:
        is_parallel: true
        steps:
        - id: 5
          body: backup
        - id: 6
          body:
            group:
              steps:
              - id: 7
                rolling: 1
                body: restart
              - id: 8
                body:
                  change: {}
accidents:
- strikes:
    at:
      step: 4
      writes: 2
    blow: hang_up
