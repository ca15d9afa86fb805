part: consul/settings
description: Begins a recovery. It reads the settings of the servers, and checks the datacenter and the token.
needs: { params: [ servers, datacenter, token ] }

steps:
  - id: server
    title: Read the settings of the servers
    use:
      runbook: consul/server
      params: { hosts: servers, datacenter: "{{params.datacenter}}", token: "{{params.token}}", will_write: true }
