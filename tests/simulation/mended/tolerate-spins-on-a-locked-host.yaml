# A step with `tolerate` tries for ever if another run has locked a host that is not its own.
webs: 1
book:
  steps:
    - id: 1
      hosts: web
      tolerate: 1
      body: restart
    - id: 2
      hosts:
        one: 0
      body:
        change: {}
accidents:
  - strikes:
      at:
        step: 2
      blow: kill
decisions:
  - 0
  - 11
