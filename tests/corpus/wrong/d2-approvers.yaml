runbook: web/approvers
risk: reversible
steps:
  - id: none
    confirm: { message: Go?, approvers: 0 }
  - id: too-few
    confirm: { message: Go?, approvers: { at_least: 2, users: [ ada, ada ] } }
  - id: empty
    confirm: { message: Go?, approvers: { groups: [] } }
  - id: template
    confirm: { message: Go?, approvers: { users: [ "{{params.who}}" ] } }
# wrong: approvers 5:41
# wrong: approvers 7:53
# wrong: approvers 9:51
# wrong: approvers 11:52
