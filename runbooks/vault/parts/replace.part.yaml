part: vault/replace
description: Saves the data of the active server `leading`, gives it a snapshot, and unseals `waking` if that has other keys.
needs: { steps: [ server ], params: [ snapshot, snapshot_host, token, patience ], targets: [ leading, waking ] }

steps:
  - id: on-leader
    hosts: leading
    env: { VAULT_TOKEN: "{{params.token}}", VAULT_CLIENT_TIMEOUT: 6h, VAULT_MAX_RETRIES: "0" }
    on_failure: undo
    steps:
      - id: send-here
        title: Copy the snapshot from the controller
        when: empty(targets.snapshot_host)
        copy:
          from_host: controller
          from_sudo: false
          from: "{{params.snapshot}}"
          to: "{{outputs.server.data_dir}}/restore-{{run.id}}.snap"
          mode: "0600"
      - id: send-there
        title: Copy the snapshot from its host
        when: not empty(targets.snapshot_host)
        copy:
          from_host: snapshot_host
          from: "{{params.snapshot}}"
          to: "{{outputs.server.data_dir}}/restore-{{run.id}}.snap"
          mode: "0600"

      - id: save
        title: Save the present data (vault operator raft snapshot save)
        timeout: 6h
        env: { FOR: "{{outputs.server.forwarded_for}}" }
        run:
          command: |
            umask 077
            {{outputs.server.program}} operator raft snapshot save ${FOR:+"-header=X-Forwarded-For=$FOR"} \
              {{vars.copies_at}}.before-{{run.id}}.snap >&2
            echo {{vars.copies_at}}.before-{{run.id}}.snap
          idempotent: true
        undo: none             # it is needed even more then

      - id: replace
        title: Replace the data (vault operator raft snapshot restore -force)
        timeout: "{{params.patience}}"
        run:
          script: replace.sh
          args:
            - "{{outputs.server.program}}"
            - "{{outputs.server.data_dir}}/restore-{{run.id}}.snap"
            - '{{outputs.server.forwarded_for ?? ""}}'
        undo: none
        no_return: { path: "{{vars.copies_at}}.before-{{run.id}}.snap", message: Vault may have the snapshot }

      - id: unsend
        title: Delete the copy of the snapshot
        run: { argv: [ rm, -f, "{{outputs.server.data_dir}}/restore-{{run.id}}.snap" ], idempotent: true }
        undo: none

  - id: other-keys
    title: Unseal Vault with the keys of the snapshot
    when: targets.leading.one.outputs.replace.value == "sealed"
    steps:
      - id: read-seal
        title: Start Vault again, so that it reads the seal of the snapshot
        hosts: waking
        service: { name: "{{outputs.server.service}}", state: restarted, wait: false }
        undo: none
      - id: has-seal
        title: Does Vault answer?
        hosts: waking
        wait:
          within: 2m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          every: 1s
          until:
            http:
              api: vault
              path: /v1/sys/seal-status
              headers: { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
            parse: json
            that: result.body.initialized
            message: Vault does not start with the snapshot, which may be of another seal; its log says why
      - id: reopen
        title: Unseal it
        when: targets.leading.one.outputs.server.seal == "shamir"
        use: { runbook: vault/unseal, params: { servers: servers, only: waking } }
