runbook: vault/snapshot-restore
title: Restore a Vault cluster from a snapshot
description: |
  The last way: no server is active, and none has data that can be used. One server starts empty, gets the snapshot, and
  is unsealed with the keys that Vault had then. The others join it. All later writes are lost.
owner: platform-team
risk: destructive
applies_to: { group: vault_servers }

params:
  snapshot: { type: path, description: "The file of `vault operator raft snapshot save`", example: /var/backups/vault.snap }
  snapshot_host: { type: host, optional: true, description: "The host that has the file, if it is not on this machine" }
  lost: { type: hosts, of: servers, optional: true, description: Servers that stay out and are fenced }
  discard_data:
    type: bool
    default: false
    description: Whether to restore although a server has data that may be usable and newer. It is moved aside
  patience: { type: duration, default: 30m, description: How long reading or restoring the snapshot may take }

targets: { survivors: "servers:!lost", waking: "servers:!lost" }

rehearse:                      # no snapshot; with `-p snapshot=FILE` a check looks at yours
  params: { snapshot: /dev/null, discard_data: true }

# Never recommended: only a person knows which snapshot to take. The cause `no_data` names this runbook.
diagnose: { survey: vault/survey, rank: restore, when: "false", does: Nothing }

steps:
  - include: vault/recovery
  - include: vault/look

  - id: choose
    pick:
      fenceable: { from: "lost:&up", at_least: 0 }
      usable:
        from: up
        where: host.name not in union(outputs.quorum.are.empty, outputs.quorum.are.damaged)
        at_least: 0
      newest: { from: survivors, highest: 0 if outputs.server.observer else 1 }   # it gets the snapshot
      others: { from: "survivors:!newest", at_least: 0 }

  - id: nobody-leads
    title: Does this runbook fit the outage?
    symptom:
      every:                   # the empty Vault of a restore that has not ended does not count
        hosts: up
        when: outputs.server.running and not outputs.server.restoring
        http: { api: vault, path: /v1/sys/leader, ok_status: [ 200, 500, 503 ],
                headers: &proxied { X-Forwarded-For: "{{outputs.server.forwarded_for}}" } }
        parse: json
        optional: true
        timeout: 30s
        that: result.body?.is_self != true
      message: a server is active, and has newer data than any snapshot; `refloat diagnose` says how to add the others

  - id: last-way
    title: Is no better copy left?
    require:
      - that: empty(outputs.quorum.are.outsiders)
        message: "{{join(outputs.quorum.are.outsiders)}} is no server of this cluster; name only the others in `servers`"
      - that: params.discard_data or empty(targets.usable)
        message: >-
          {{join(targets.usable)}} may have newer data than the snapshot, which vault/unseal or vault/quorum-loss would
          keep: see `refloat diagnose`. To give it up, add `-p discard_data=true`
      - that: empty(targets.alive)
        message: Vault answers on {{join(targets.alive)}}, which SSH does not reach; repair SSH there
      - that: targets.silent.all(h => h.name in targets.lost)
        message: >-
          {{join(targets.silent)}} cannot be reached, and may have newer data than the snapshot. If it is gone for good,
          add `-p lost={{union(targets.lost, targets.silent).join(",")}}`
      - every:
          hosts: fenceable
          that:
            - empty(outputs.server.unmounted) and empty(outputs.server.settings_trouble) or outputs.server.has_data == false
            - not outputs.server.running or not empty(outputs.server.manager)
        message: a lost server cannot be fenced, since its data is out of reach or no service runs its Vault

  - id: lost-is-down
    require:
      down:
        hosts: "lost:!fenceable"
        ports: [ '{{host.address if not host.address.contains(":") else concat("[", host.address, "]")}}:{{last(outputs.server.rpc_address.split(":"))}}' ]
        from: [ controller, survivors ]
      message: a lost server answers, and cannot be fenced

  - id: local
    title: Read the snapshot on this machine
    hosts: newest
    when: [ empty(targets.snapshot_host), &given run.mode == "run" or params.snapshot != "/dev/null" ]
    run_on: controller
    sudo: false
    gather: &read
      meta: { command: { script: snapshot.sh, args: [ "{{params.snapshot}}" ] }, parse: json, timeout: "{{params.patience}}" }
      age: { path: "{{params.snapshot}}", value: known(result.age_seconds), optional: true }

  - id: remote
    title: Read the snapshot on its host
    hosts: newest
    when: [ not empty(targets.snapshot_host), *given ]
    run_on: snapshot_host
    gather: *read

  - id: snapshot
    set:
      meta: "{{targets.newest.one.outputs.local.meta ?? targets.newest.one.outputs.remote.meta}}"
      age: "{{targets.newest.one.outputs.local.age ?? targets.newest.one.outputs.remote.age ?? 0}}"

  - id: forced                 # no copy is kept, so a server that returns may have any later write
    set:
      term: 0
      index: 0
      ids: "{{(outputs.snapshot.meta?.Configuration?.Servers ?? []).map(s => s.ID)}}"
      peers: >-
        {{union((outputs.snapshot.meta?.Configuration?.Servers ?? []).map(s => s.Address),
        targets.survivors.map(h => h.outputs.server.rpc_address))}}

  - id: safe
    title: Is the snapshot whole, and is there room for it?
    require:
      - that: empty(outputs.snapshot.meta?.error)
        message: '{{params.snapshot}} {{outputs.snapshot.meta?.error ?? ""}}: check `snapshot` and `snapshot_host`'
      - every:                 # the file, Vault's copy of it, and the new database
          hosts: survivors
          volume: "{{outputs.server.data_dir}}"
          that: not result.full and result.free_bytes > 4 * (outputs.snapshot.meta?.Size ?? 0)
        message: free some space on the disk of Vault's data, or name that server in `lost`

  - include: vault/can-unseal

  - id: agree
    title: Confirm the loss of data
    confirm:
      message: |
        {{targets.survivors}} will be the whole cluster, with what {{params.snapshot}} has. All later writes are lost.
        The file is {{round(outputs.snapshot.age / 3600)}} hours old, of index {{outputs.snapshot.meta?.Index ?? "?"
          }}, and of the servers {{join(outputs.forced.ids)}}.
        Vault then needs the unseal keys or the seal of that time. Tokens and secrets that were revoked since are back.
        {{#each targets.up}}
        {{#unless name in ../outputs.quorum.are.empty}}
        {{name}} has data that may be newer. It stays in {{outputs.server.data_dir}} as *.old-{{../run.id}}.
        {{/unless}}
        {{/each}}
        {{#each targets.silent}}
        {{name}} cannot be reached, and may have newer data. If it can be brought back, do that instead.
        {{/each}}
        {{#if not empty(targets.silent) and targets.newest.one.outputs.server.seal != "shamir"}}
        Keep lost servers from the seal's service until they are fenced: they would unseal and overwrite the restored data.
        {{/if}}

  - include: vault/fence-later

  - id: recover
    title: Start one server empty, and give it the snapshot
    on_failure: undo
    steps:
      - id: stop
        hosts: up
        when: not empty(outputs.server.manager)
        still: [ nobody-leads, lost-is-down ]   # a confirmation can take minutes
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 2s }
        verify: { command: { script: agents.sh }, parse: json, that: empty(result.value), message: Vault still runs }

      - id: disable
        hosts: fenceable
        when: not empty(outputs.server.manager)
        service: { name: "{{outputs.server.service}}", enabled: false }

      - id: aside
        hosts: up
        for_each: [ vault.db, raft, node-id, restoring.snap ]
        when: item != "node-id" or outputs.server.broken_id
        move:
          from: &old "{{outputs.server.data_dir}}/{{item}}"
          to: "{{outputs.server.data_dir}}/{{item}}.old-{{run.id}}"
        done_when: { path: *old, that: not result.exists }

      - id: folder
        hosts: survivors
        directory: { path: "{{outputs.server.data_dir}}", owner: "{{outputs.server.user}}", mode: "0750" }
        done_when: { path: "{{outputs.server.data_dir}}" }
        undo: none

      - id: seed
        hosts: newest
        steps:
          - id: from-here
            when: empty(targets.snapshot_host)
            copy:              # while this file is there, the survey says that the restore has not ended
              from_host: controller
              from_sudo: false
              from: "{{params.snapshot}}"
              to: &copy "{{outputs.server.data_dir}}/restoring.snap"
              mode: "0600"
          - id: from-there
            when: not empty(targets.snapshot_host)
            copy: { from_host: snapshot_host, from: "{{params.snapshot}}", to: *copy, mode: "0600" }

          - id: start
            service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
            undo:
              - auto
              - run: |
                  cd {{outputs.server.data_dir}}
                  for new in vault.db raft; do [ ! -e $new ] || mv $new $new.undone-{{run.id}}; done
                  if [ -e node-id.old-{{run.id}} ]; then rm -f node-id; fi
                  sync .

          - id: is-empty
            title: Wait until Vault answers, without data
            wait:
              within: 2m
              every: 1s
              until:
                http: &status { api: vault, path: /v1/sys/seal-status, headers: *proxied }
                parse: json
                that: not result.body.initialized
                message: Vault has not started, or has found data or another cluster; its log says which

          - id: restore
            why: Only an unsealed Vault takes a snapshot. Its key and token never leave the host, and are void afterwards.
            timeout: "{{params.patience}}"
            run:
              script: restore.sh
              args: [ "{{outputs.server.program}}", *copy, "{{outputs.server.seal}}", '{{outputs.server.forwarded_for ?? ""}}' ]
            undo: none

          - id: anew
            title: Start Vault again, so that it reads the seal of the snapshot
            why: The undo of `start` stops it.
            service: { name: "{{outputs.server.service}}", state: restarted, wait: false }
            undo: none

          - id: listens
            wait:
              within: 2m
              every: 1s
              until:
                http: *status
                parse: json
                that: result.body.initialized and result.body?.migration != true
                message: Vault does not start with the snapshot, which may be of another seal; its log says why

      - id: unseal
        title: Unseal it with the keys of the snapshot
        when: targets.newest.one.outputs.server.seal == "shamir"
        use: { runbook: vault/unseal, params: { servers: survivors, only: newest } }

      - id: taken-in
        title: Does Vault serve the data of the snapshot?
        hosts: newest
        wait:
          within: 2m
          every: 1s
          until:
            http: *status
            parse: json
            that: not result.body.sealed and (result.body?.cluster_id ?? "") not in ["", outputs.restore.value]
            message: Vault is sealed or still empty, so the snapshot may be of another seal; its log says why

  - id: restored
    title: Remove the copy of the snapshot
    hosts: newest
    file: { path: *copy, state: absent }
    undo: none
    no_return: { path: *copy, that: not result.exists, message: Vault has the snapshot and takes writes }

  - id: join
    title: Add the other servers
    when: not empty(targets.others)
    use: { runbook: vault/rejoin, params: { servers: survivors, joining: others } }

  - include: vault/proof

outputs:
  servers: targets.survivors.map(h => h.name)
  index: outputs.snapshot.meta?.Index
  next: 'null if empty(targets.lost) else "the lost servers must not be unsealed: `refloat diagnose` says how to add them again"'
