part: raft/stop-returned
description: Stops and disables a lost server that has come back. The step `back` gives `has_service` and `service`.
needs: { steps: [ back ] }

steps:
  - id: late-service
    title: Stop and disable the service
    when: outputs.back.has_service
    service:
      name: "{{outputs.back.service}}"
      state: stopped
      enabled: false
      kill_after: 2s
      check_stopped: true
    verify: { command: { script: agents.sh }, parse: json, that: empty(result.value), message: it runs on }
