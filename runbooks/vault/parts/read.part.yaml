part: vault/read
description: |
  Gives each server its `reading` for the step `quorum`, and the `history` that a recovery has kept. A sealed server is
  stopped. The targets `up`, `silent`, `unsealed`, `actives`, `stale` and `rivals` come with it.
needs: { steps: [ server ], params: [ servers ] }

steps:
  - id: about
    set:
      product: Vault
      start: vault/unseal -p only
      rejoin: vault/rejoin
      force: vault/quorum-loss
      restore: vault/snapshot-restore
      to_compare: ""

  - id: reach
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: servers, reachable: false, at_least: 0 }
      unsealed: { from: up, where: outputs.server.unsealed, at_least: 0 }
      actives: { from: up, where: outputs.server.active, at_least: 0 }
      copies: { from: up, where: outputs.server.copy.state == "read", at_least: 0 }
      stale:                   # a server that it counts has gone on without it: later, or by peers.json
        from: copies           # one that was initialized anew has a shorter log
        where: >-
          targets.copies.any(h => h.outputs.server.node_id in outputs.server.ids
          and h.outputs.server.node_id in h.outputs.server.ids and outputs.server.node_id not in h.outputs.server.ids
          and (h.outputs.server.raft.since > outputs.server.raft.since
          or h.outputs.server.raft.since == 1 and h.outputs.server.raft.index >= outputs.server.raft.since))
        at_least: 0
      rivals: { from: "actives:&stale", at_least: 0 }
      history:
        from: "copies:!stale"
        where: not empty(targets.stale) and empty(targets.rivals)
        highest: [ outputs.server.raft.term, outputs.server.raft.index ]
        at_least: 0
      linked:                  # it counts another host, or another counts it
        from: servers
        where: >-
          targets.servers.any(h => h.name != host.name
          and (h.outputs.server.rpc_address in outputs.server.peers or h.outputs.server.node_id in outputs.server.ids
          or outputs.server.rpc_address in h.outputs.server.peers or outputs.server.node_id in h.outputs.server.ids))
        at_least: 0

  - id: tried
    title: Read whom each server reaches, and what a recovery has noted
    hosts: up
    gather:
      ports:
        command:
          script: reach.sh
          args:
            - "3"
            - '{{targets.servers.map(h => h.outputs.server.rpc_address).join(" ")}}'
            - >-               # without a leader, only voters matter
              {{outputs.server.copy.servers.filter(s => s.voter or not empty(targets.actives))
              .map(s => s.address).minus(targets.servers.map(h => h.outputs.server.rpc_address)).join(" ")}}
            - '{{targets.silent.map(h => h.outputs.server.api_places.join(" ")).join(" ")}}'
            - '{{targets.unsealed.map(h => h.outputs.server.client_place ?? "").join(" ")}}'
        parse: json
        timeout: 1m
      noted:                   # by raft/note-last-entry
        read: &note "{{outputs.server.data_dir}}.last-entry.json"
        parse: json
        optional: true
        value: known(result.value)
      has_note: { path: *note, value: known(result.exists) != false, optional: true }

  - id: exit
    title: Read why Vault has ended
    hosts: up
    when: [ empty(outputs.server.status), empty(outputs.server.refusal), not empty(outputs.server.manager) ]
    gather:
      failed:                  # if it is not known, a start tells
        last_exit: { service: "{{outputs.server.service}}", log: "{{outputs.server.log}}" }
        value: known(result) if known(result.failed) == true else null

  - id: since
    title: Have its settings or its data changed since?
    hosts: up
    when: outputs.exit.failed?.age_seconds != null
    gather:
      changed:                 # also by chown and chmod
        command: |
          last=$(find -H {{outputs.server.data_dir}} {{words(outputs.server.settings_files)}} -exec stat -c %Z {} + |
            sort -n | tail -n 1)
          echo $(($(date +%s) - ${last:-0}))
        parse: int
        value: result.value + 1 < (outputs.exit.failed?.age_seconds ?? 0)
        timeout: 1m

  - id: ended
    hosts: up
    when: not empty(outputs.exit.failed)
    set: { failure: '{{outputs.exit.failed?.reason ?? "its last start failed"}}' }

  - id: tls
    title: Read its certificate
    hosts: up
    when: not empty(outputs.server.certificate)
    gather:
      file:
        certificate: '{{outputs.server.certificate ?? ""}}'
        value: &expired result.not_after if known(result.expired) == true else null

  - id: served
    title: Read the certificate that it serves
    hosts: up
    when:                      # a mistake in the settings may be a port that cannot be
      - not empty(outputs.server.certificate)
      - outputs.server.tls_place.matches(":[1-9][0-9]{0,4}$") and int(last(outputs.server.tls_place.split(":"))) < 65536
    gather:
      expired: { certificate: { port: "{{outputs.server.tls_place}}" }, value: *expired, timeout: 5s }

  - id: disk
    title: Does its disk hang?
    why: Vault answers every read from its memory, also while no write ends.
    hosts: up
    when: outputs.server.pid != null
    gather:
      hangs: { command: { script: stuck.sh, args: [ "{{outputs.server.pid ?? 0}}" ] }, parse: bool, timeout: 1m }

  - id: request
    title: Send a client's request through each server
    why: A standby passes it on. With a blocked audit device Vault fails it, and still calls itself healthy.
    hosts: unsealed
    on_failure: continue
    gather:
      status:
        http:
          api: vault
          path: /v1/sys/internal/ui/mounts
          headers: { X-Vault-Token: "{{null}}", X-Forwarded-For: "{{outputs.server.forwarded_for}}" }
        value: result.status

  - id: signs
    pick:
      hanging: { from: unsealed, where: outcomes.request == "failed" or outputs.disk.hangs == true, at_least: 0 }
      failing: { from: "unsealed:!hanging", where: outputs.request.status >= 400, at_least: 0 }
      alive:                   # only SSH does not reach it; a sealed server answers on its API alone
        from: silent
        where: >-
          union([outputs.server.rpc_address], outputs.server.api_places)
          .any(place => targets.up.any(h => place in h.outputs.tried.ports.open))
        at_least: 0
      walled:                  # of the servers that reach its Raft port, none reaches its API
        from: unsealed
        where: >-
          not empty(outputs.server.client_place) and unique(targets.up
          .filter(h => h.name != host.name and outputs.server.rpc_address in h.outputs.tried.ports.open)
          .map(h => outputs.server.client_place in h.outputs.tried.ports.open)) == [false]
        at_least: 0
      spoilt:                  # Vault has found damage that no reading of the files shows
        from: "copies:!unsealed"
        where: >-
          not empty(outputs.server.unseal_failed) or not (outputs.ended.failure ?? "").contains("API request")
          and (outputs.ended.failure ?? "").matches("decryption failed|corrupt|Page expected|invalid page|freepages|last log")
        at_least: 0
      crashed:                 # unless the cause was looked at anew, or may be mended
        from: "up:!spoilt"
        where:
          - not empty(outputs.ended.failure) and empty(outputs.server.damage) and not outputs.server.disk_full
          - outputs.since.changed != true
          - not outputs.ended.failure.matches("no space left|read-only file system|invalid database")
          - outputs.server.has_data != false
            or not outputs.ended.failure.matches("initializing storage.*(bolt|wal|fsm)|panic")
          - outputs.server.seal != "transit" or not outputs.ended.failure.matches("[Ss]eal")
        at_least: 0

  - id: readings
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    sudo: false
    steps:
      - id: standby            # it goes on naming a dead leader, so it follows one that counts it or takes its requests
        set:
          leader: >-
            {{targets.actives.find(h => empty(h.outputs.server.ids) or outputs.server.node_id in h.outputs.server.ids
            and outputs.server.rpc_address in h.outputs.server.peers)?.outputs.server.rpc_address
            if not empty(targets.actives) else null if host.name in union(targets.hanging, targets.failing)
            else outputs.server.follows ?? first(targets.alive)?.outputs.server.rpc_address}}
      - { id: spoilt-copy, set: { state: damaged, servers: [] } }
      - id: reading
        set:
          name: "{{host.name}}"
          id: "{{outputs.server.node_id}}"
          address: "{{outputs.server.rpc_address}}"
          log: "{{merge(outputs.server.copy, outputs.spoilt-copy) if host.name in targets.spoilt else outputs.server.copy}}"
          full: "{{outputs.server.disk_full}}"
          noted: '{{outputs.tried.noted ?? ("unread" if outputs.tried.has_note == true else null)}}'
          too_old: "{{outputs.server.pending or outputs.server.status?.removed_from_cluster == true}}"
          state: >-
            {{"silent" if host.name in targets.silent else "running" if outputs.server.unsealed
            else "stopped" if not empty(outputs.server.status)
            else "hung" if outputs.server.listens or outputs.server.age > 120 else "stopped"}}
          role: >-
            {{"outsider" if host.name not in targets.linked and (len(outputs.server.ids) > 1 and not empty(targets.linked)
            or outputs.server.client and outputs.server.has_data == false)
            else "observer" if outputs.server.observer else "server"}}
          leader: >-
            {{outputs.server.rpc_address if outputs.server.active
            else outputs.standby.leader if outputs.server.unsealed and empty(outputs.server.damage) else null}}
          serves: >-           # no write ends anywhere if it does not on the active server
            {{null if not outputs.server.unsealed
            else "hung" if targets.hanging.any(h => h.name == host.name or h.outputs.server.active)
            else "refused" if targets.failing.any(h => h.name == host.name or h.outputs.server.active)
            or not empty(outputs.served.expired) or host.name in targets.walled else "ok"}}
          ports:
            silent: "{{outputs.tried.ports?.silent ?? []}}"
            refused: "{{outputs.tried.ports?.refused ?? []}}"
            not_down: >-
              {{union(outputs.tried.ports?.not_down ?? [], targets.alive.map(h => h.outputs.server.rpc_address))}}
          obstacle: >-
            {{null if host.name in targets.silent
            else "not_mounted" if not empty(outputs.server.unmounted)
            else "file_access" if not empty(outputs.server.unusable)
            else "crash" if host.name in targets.crashed
            else "requests_hang" if outputs.disk.hangs == true and (not outputs.server.unsealed or empty(targets.actives))
            else "api_refuses" if not empty(outputs.server.refusal)
            else "seal" if not empty(outputs.server.seal_trouble)
            else "not_installed" if not outputs.server.running and empty(outputs.server.manager)
            and empty(outputs.server.unread)
            else "interrupted" if outputs.server.pending and empty(targets.actives) and len(targets.copies) > 1
            else null}}
          why: >-
            {{outputs.server.damage
            ?? (outputs.server.unseal_failed ?? outputs.ended.failure if host.name in targets.spoilt else null)
            ?? (concat("no space is left for ", outputs.server.data_dir) if outputs.server.disk_full else null)
            ?? outputs.server.unusable ?? (outputs.ended.failure if host.name in targets.crashed else null)
            ?? outputs.server.copy.error ?? outputs.server.refusal
            ?? (concat("its last start: ", outputs.ended.failure) if not empty(outputs.ended.failure)
            else concat(outputs.server.certificate, " expired on ", outputs.tls.file) if not empty(outputs.tls.file)
            else concat("it serves a certificate that expired on ", outputs.served.expired) if not empty(outputs.served.expired)
            else "its disk hangs" if outputs.disk.hangs == true
            else "the cluster has gone on without it" if host.name in targets.stale
            else "a peers.json waits to be read" if outputs.server.pending else null)}}
