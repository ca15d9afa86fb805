part: vault/keys
description: |
  Unseals the started servers of the target `waking`. Each key is typed once, goes to all of them, and is neither shown
  nor stored. With auto-unseal it only waits.

steps:
  - id: listens
    title: Wait until Vault takes keys
    hosts: waking
    wait: &ready
      within: 2m
      every: 1s
      until:
        http: &status { api: vault, path: /v1/sys/seal-status }
        parse: json
        that: result.body.initialized
        message: Vault has not started; `refloat diagnose` shows the error from its log

  - id: by-hand
    title: Unseal with the keys of several people
    hosts: waking
    when: outputs.server.seal == "shamir"
    steps:
      - id: reset
        title: Forget the keys of an earlier attempt
        http: { api: vault, path: /v1/sys/unseal, method: PUT, json: { reset: true }, ok_status: [ 200, 400 ],
                idempotent: true }
        undo: none
        why: All servers must count the same keys, and a few keys alone do nothing.

      - id: keys
        repeat:
          at_most: 30
          delay: 100ms
          until:               # a server that joins stays sealed for a moment, and would hang on more keys
            that: outputs.submit.status == 200 and outputs.submit.value.progress == 0
            message: Vault needs more keys
        steps:
          - id: so-far
            gather:
              status: { http: *status, parse: json, timeout: 30s }
          - id: key
            sensitive: true
            ask:
              message: >-
                Unseal key {{min(targets.waking.map(h => h.outputs.so-far.status.progress)) + 1}} of
                {{targets.waking[0].outputs.so-far.status.t}}, from the next holder?
          - id: submit
            title: Give the key to Vault
            why: Only a new start seals Vault again.
            timeout: 1m
            on_failure: continue
            http: { api: vault, path: /v1/sys/unseal, method: PUT, json: { key: "{{trim(outputs.key.answer)}}" },
                    ok_status: [ 200, 400, 500 ], idempotent: true }
            parse: json
            undo: none
          - id: not-taken
            when:
              - outcomes.submit != "failed"
              - >-
                outputs.submit.status != 200
                or (outputs.submit.value.progress > 0
                and outputs.submit.value.progress == outputs.so-far.status.progress)
            note: >-
              {{#if outputs.submit.status == 200}}Vault has this key already.{{else}}Vault says:
              {{outputs.submit.value.errors.join("; ")}}. If the count begins again, one of the keys was mistyped or is
              of another Vault, and Vault cannot tell which.{{/if}}
          - id: hangs
            title: Start a server again that hangs on the keys
            why: With `retry_join`, a server that joins never answers if one of the keys is of another Vault.
            when: outcomes.submit == "failed"
            steps:
              - { id: kill, service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 2s } }
              - { id: restart, service: { name: "{{outputs.server.service}}", state: started, wait: false } }
              - { id: listens-again, wait: *ready }

  - id: unsealed
    title: Wait until Vault is unsealed
    hosts: waking
    wait:
      within: 5m               # a server that joins gets the data first
      every: 1s
      until: { http: *status, parse: json, that: not result.body.sealed, message: Vault is still sealed }
