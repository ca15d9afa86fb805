# A resume did not ask for the secret that only its rollback needed, which then ran without it.
webs: 1
book:
  undoes_on_failure: true
  steps:
  - id: 2
    body: ask_secret
  - id: 3
    hosts: web
    body:
      change:
        has_undo: true
        argument:
          output: 2
  - id: 4
    body: manual
  - id: 5
    hosts:
      one: 0
    body: restart
accidents:
- command_fails:
    step: 5
    host: 0
- strikes:
    at:
      step: 4
    blow: kill
