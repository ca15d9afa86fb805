part: consul/start
description: Starts and enables Consul, and sees that it stays up.
needs: { steps: [ server ] }

steps:
  - id: start
    service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
    watch:
      log: "{{outputs.server.log}}"
      within: 30s
      settle: 3s               # a Consul that cannot start is restarted again and again
      never: [ { line: Error starting agent } ]
