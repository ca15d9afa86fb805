part: consul/ready
description: Joins the only server to itself, unless its service is ready.
needs: { steps: [ server ], params: [ token, recovery_token ] }

steps:
  - id: ready
    title: Is it ready?
    why: With `Type=notify`, Consul is ready only after it has joined a server, even if that is itself.
    timeout: 60s
    env: { CONSUL_HTTP_TOKEN: "{{params.recovery_token ?? params.token}}" }
    run: { command: "consul join {{outputs.server.serf_address}}", idempotent: true }
    done_when: { service: "{{outputs.server.service}}", message: its service is not ready }
    undo: none
