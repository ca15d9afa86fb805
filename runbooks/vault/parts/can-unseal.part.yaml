part: vault/can-unseal
description: Makes sure that the servers of the target `waking` can be started and unsealed, before anything is stopped.
needs: { steps: [ server ], params: [ servers ], targets: [ waking ] }

steps:
  - id: can-start
    title: Will Vault start and reach its seal?
    require:
      - every: { hosts: waking, that: not empty(outputs.server.manager) }
        message: >-
          no service runs Vault here, so refloat cannot stop and start it. Install one, stop a Vault that was started by
          hand, or set `vault_service` in the inventory
      - every: { hosts: waking, that: empty(outputs.server.unmounted) }
        message: the volume for its data is not mounted; mount it, or take it out of fstab if it is gone
      - every: { hosts: waking, that: empty(outputs.server.unusable ?? outputs.server.seal_trouble) }
        message: >-
          {{unique(targets.waking.map(h => h.outputs.server.unusable ?? h.outputs.server.seal_trouble)).minus([null])
          .join("; ")}}, so Vault would not start again. Repair that first
      - every: { hosts: waking, that: empty(outputs.server.settings_trouble) }
        message: >-
          the settings of Vault cannot be found or read, so it may not start again:
          {{unique(targets.waking.map(h => h.outputs.server.settings_trouble)).minus([null]).join("; ")}}.
          Repair them, or set `vault_data_dir` in the inventory
      - every: { hosts: waking, that: empty(outputs.server.refusal) }
        message: its API refuses the requests of its own host, so it would take no keys; `refloat diagnose` says why

  - id: holders
    title: Confirm that the key holders are ready
    when: targets.waking.any(h => h.outputs.server.seal == "shamir")
    confirm:
      message: |
        {{targets.waking}} will start sealed, and no undo unseals Vault. It takes {{
          first(targets.servers.map(h => h.outputs.server.status?.t ?? 0).filter(t => t > 0)) ?? "enough"}} unseal keys.
        Are their holders ready to type them here?

  - id: other-seal
    title: Confirm that the seal works
    when: targets.waking.any(h => h.outputs.server.seal != "shamir" and not h.outputs.server.seal_checked)
    confirm:
      message: |
        {{targets.waking}} must reach the seal {{targets.waking[0].outputs.server.seal}} to start.
        refloat cannot check it. Does its service answer, and are the credentials of the servers still valid?
