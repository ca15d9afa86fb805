runbook: test/ping
risk: reversible
steps:
  - { id: ping, hosts: all, run: id, undo: none, why: it only reads }
