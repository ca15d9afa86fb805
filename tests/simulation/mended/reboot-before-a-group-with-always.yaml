# A host reboots in a group whose `always` step depends on a later change.
webs: 3
book:
  steps:
  - id: 9
    hosts:
      one: 3
    body:
      group:
        steps:
        - id: 10
          hosts: web
          body:
            change: {}
        - id: 12
          body:
            change: {}
        always:
        - id: 14
          when:
            changed: 12
          body:
            change: {}
accidents:
- strikes:
    at: {}
    blow:
      reboot: 1
