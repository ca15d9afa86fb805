runbook: vault/rolling-restart
title: Restart Vault servers one by one
description: |
  For servers that hang, have run out of files, or must read a new certificate or setting. The sick ones go first, and the
  active one last. It refuses a restart that would cost the quorum, and changes no setting. It asks for the unseal keys before the first stop.
owner: platform-team
risk: reversible
applies_to: { group: vault_servers }
include: vault/recovery

params:
  only: { type: hosts, of: servers, optional: true, description: The servers to restart; by default all }

diagnose:
  survey: vault/survey
  rank: rejoin
  when: found.ways.restart.recommended
  left_out: "{{found.ways.restart.left_out}}"
  params: { only: "{{found.to_restart}}" }
  does: Restart Vault on {{join(found.to_restart)}}, one at a time

steps:
  - stage: Read the servers
    id: cluster                # refuses if the quorum needs one of them, or if one would not start again
    inspect: { system: vault, require: restart, pick: [ sick, followers, last, waking ] }

  - stage: Confirm
    include: vault/can-unseal

  - id: key
    title: Take the unseal keys
    when: targets.waking.any(h => h.outputs.server.seal == "shamir")
    for_each: range(outputs.cluster.threshold ?? 0)
    sensitive: true
    ask:
      message: Unseal key {{item + 1}} of {{outputs.cluster.threshold}}, from the next holder?

  - id: has-keys
    title: Is the number of keys known?
    when: targets.waking.any(h => h.outputs.server.seal == "shamir")
    require:
      that: (outputs.cluster.threshold ?? 0) > 0
      message: no server tells how many keys it needs; restart one by hand, and run vault/unseal

  - stage: Restart the servers
    id: roll
    title: Restart one server at a time, the active one last
    hosts: [ sick, followers, last ]
    rolling: 1
    steps:
      - id: now                # refuses if the quorum needs it now
        title: Read the servers again
        inspect: { again: cluster, require: restart }
      - id: stop
        title: Stop Vault
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 30s }
        undo: none
        why: The next step starts it, with the same data and settings.
      - id: start
        title: Start Vault
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        undo: none
        why: It ran before.
      - id: listens
        title: Wait until Vault takes keys
        wait:
          within: 2m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until:
            http:
              api: vault
              path: /v1/sys/seal-status
              headers: { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
            parse: json
            that: result.body.initialized
            message: Vault has not started; `refloat diagnose` shows the error from its log
      - id: submit
        title: Give a key to Vault
        why: Only a new start seals Vault again.
        when: outputs.server.seal == "shamir"
        for_each: range(outputs.cluster.threshold ?? 0)
        http:
          api: vault
          path: /v1/sys/unseal
          method: PUT
          json: { key: "{{trim(outputs.key.answer[item])}}" }
          headers: { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
          ok_status: [ 200, 400, 500 ]
          idempotent: true
        undo: none
      - id: unsealed
        title: Is it unsealed?
        wait:
          within: 1m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until:
            http:
              api: vault
              path: /v1/sys/seal-status
              headers: { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
            parse: json
            that: not result.body.sealed
            message: it stays sealed, so no other server is restarted. A key may be wrong; run vault/unseal
      - id: is-back
        title: Does it know the active server?
        when: not empty(outputs.now.are.led)
        wait:
          within: 3m
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until:
            http:
              api: vault
              path: /v1/sys/leader
              headers: { X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
              ok_status: [ 200, 500, 503 ]
            parse: json
            that: result.status == 200 and (outputs.server.redacted or not empty(result.body?.leader_address))
            message: it knows no active server; see `refloat diagnose`

  - stage: Prove that Vault works
    include: vault/proof

outputs:
  restarted: union(targets.sick, targets.followers, targets.last).map(h => h.name)
