part: consul/settings-and-key
description: As consul/settings, and looks for the canary key too.
needs: { params: [ datacenter, token, canary_key ] }

steps:
  - id: server
    title: Read the settings of the servers
    use:
      runbook: consul/server
      params:
        datacenter: "{{params.datacenter}}"
        canary_key: "{{params.canary_key}}"
        token: "{{params.token}}"
        will_write: true
