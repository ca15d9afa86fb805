runbook: web/gates
risk: destructive
steps:
  - id: wohin
    ask: { message: "Wohin, für {{host.name}}?", type: host }
  - id: leer
    ask: { message: Welche?, values: [] }
  - id: falsch
    ask: { message: Wie viele?, type: int, default: ä, values: [ 1, zwei ] }
  - id: geheim
    ask: { message: Was?, type: secret, approvers: [ ada ] }
  - id: hand
    done_when: { path: /run/x }
    manual: { message: Zieh den Stecker }
  - id: später
    note: "{{outputs.leer.antwort}}"
  - id: sure
    still: [ hand ]
    confirm: { message: Ja?, deadline: 3 }
# wrong: needs-host 5:35
# wrong: ask-type 5:56
# wrong: ask-values 7:38
# wrong: wrong-value 9:53
# wrong: wrong-value 9:69
# wrong: ask-type 11:33
# wrong: approvers 11:52
# wrong: no-hosts 12:9
# wrong: missing-key 14:15
# wrong: unknown-key 14:15
# wrong: case 15:9
# wrong: unknown-name 16:14
# wrong: around-nothing 17:9
# wrong: still-no-guard 18:14
# wrong: invalid-value 19:40
