part: vault/give-keys
description: |
  The steps of vault/keys. The servers named in `outputs.turns.later` stay sealed: they get every key but the last,
  which is left in `outputs.key.answer`.
needs: { steps: [ server, turns ], targets: [ waking ] }

steps:
  - id: listens
    title: Wait until Vault takes keys
    hosts: waking
    when: outputs.server.seal == "shamir" or host.name not in outputs.turns.later
    wait: &ready
      within: 2m
      every: 1s
      until:
        http: &status
          api: vault
          path: /v1/sys/seal-status
          headers: &proxied { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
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
        http: &reset { api: vault, path: /v1/sys/unseal, method: PUT, json: { reset: true }, ok_status: [ 200, 400 ],
                       headers: *proxied, idempotent: true }
        undo: none
        why: All servers must count the same keys, and a few keys alone do nothing.

      - id: data
        gather:
          empty:
            raft_log: { path: "{{outputs.server.raft_dir}}", state_file: "{{outputs.server.data_dir}}/vault.db" }
            value: outputs.server.storage != "consul" and result.state == "empty"

      - id: keys
        repeat:
          at_most: 30
          delay: 100ms
          until:               # a server that joins stays sealed for a moment, and would hang on more keys
            that: >-
              outputs.said.progress == 0 if host.name not in outputs.turns.later
              else targets.waking.all(h => h.name in outputs.turns.later or h.outputs.said.progress == 0)
            message: Vault needs more keys
        steps:
          - id: so-far
            gather:
              status: { http: *status, parse: json, timeout: 30s }
          - id: count
            set:
              keys: "{{min(targets.waking.map(h => h.outputs.so-far.status.progress))}}"
          - id: anew
            title: Begin the count again, as the others have
            why: A few keys alone do nothing.
            when: host.name in outputs.turns.later and outputs.so-far.status.progress > outputs.count.keys
            http: *reset
            undo: none
          - id: key
            sensitive: true
            ask:
              message: >-
                Unseal key {{targets.waking[0].outputs.count.keys + 1}} of
                {{targets.waking[0].outputs.so-far.status.t}}, from the next holder?
          - id: submit
            title: Give the key to Vault
            why: Only a new start seals Vault again.
            when: >-
              outputs.count.keys + 1 < outputs.so-far.status.t if host.name in outputs.turns.later
              else not outputs.data.empty or outputs.so-far.status.progress + 1 < outputs.so-far.status.t
            http: { api: vault, path: /v1/sys/unseal, method: PUT, json: { key: "{{trim(outputs.key.answer)}}" },
                    headers: *proxied, ok_status: [ 200, 400, 500 ], idempotent: true }
            parse: json
            undo: none
          - id: submit-last
            title: Give the last key to a server that joins
            why: With `retry_join`, it never answers if one of the keys is wrong. That must not fail the run.
            when: empty(outputs.submit.value) and host.name not in outputs.turns.later
            run:
              script: last-key.sh
              args: [ "{{outputs.server.program}}", '{{outputs.server.forwarded_for ?? ""}}' ]
              stdin: "{{trim(outputs.key.answer)}}"
            parse: json
            undo: none
          - id: said
            set:
              progress: "{{(outputs.submit.value ?? outputs.submit-last.value)?.progress ?? -1}}"
              errors: '{{((outputs.submit.value ?? outputs.submit-last.value)?.errors ?? []).join("; ")}}'
          - id: twice
            when: outputs.said.progress > 0 and outputs.said.progress == outputs.so-far.status.progress
            note: Vault has this key already.
          - id: wrong
            when: outputs.said.progress < 0 and host.name not in outputs.turns.later
            note: >-
              Vault did not take it: {{outputs.said.errors}}. If the count begins again, one of the keys was mistyped or
              is of another Vault, and Vault cannot tell which.
          - id: hangs
            title: Start a server again that hangs on the keys
            when: outputs.submit-last.value?.hangs ?? false
            steps:
              - { id: kill, service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 2s } }
              - { id: restart, service: { name: "{{outputs.server.service}}", state: started, wait: false } }
              - { id: listens-again, wait: *ready }

  - id: unsealed
    title: Wait until Vault is unsealed
    hosts: waking
    when: host.name not in outputs.turns.later
    wait:
      within: 5m               # a server that joins gets the data first
      every: 1s
      until: { http: *status, parse: json, that: not result.body.sealed, message: Vault is still sealed }
