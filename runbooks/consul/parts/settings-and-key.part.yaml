part: consul/settings-and-key
description: As consul/settings, and looks for the canary key too.
needs: { params: [ servers, datacenter, token, canary_key ] }

steps:
  - id: server
    title: Read the settings of the servers
    use:
      runbook: consul/server
      params:
        hosts: servers
        datacenter: "{{params.datacenter}}"
        canary_key: "{{params.canary_key}}"
        token: "{{params.token}}"
        will_write: true
