part: consul/read
description: |
  Reads the `servers`: from the API where Consul answers, and else from the disk. The step `reading` gives each of them
  as `quorum` takes it, and `state` gives the `raft` state and the `cause` of those that are `up`.
needs: { steps: [ server ], params: [ servers, recovery_token ] }

steps:
  - id: logins
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: servers, reachable: false, at_least: 0 }

  - id: young
    title: Does a server end after each start?
    why: It may answer, and even vote, between two crashes.
    hosts: up
    when: (outputs.server.age_seconds ?? 0) < 10
    gather:
      loops:
        last_exit: { service: "{{outputs.server.service}}", log: "{{outputs.server.log}}" }
        value: known(result.failed) == true

  - id: raft-stats
    title: Ask Consul for its Raft state
    hosts: up
    env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}" }
    gather:
      said:                    # just after an outage it can take over 10 s
        command: { script: raft.sh }
        parse: json
        value: result.value if result.exit == 0 and outputs.young.loops != true else null
        optional: true
        timeout: 1m
      pending: { path: "{{outputs.server.raft_dir}}/peers.json", value: result.exists, optional: true }
      noted:                   # by raft/note-last-entry
        read: &note "{{vars.copies_at}}.last-entry.json"
        parse: json
        optional: true
        value: known(result.value)
      has_note: { path: *note, value: known(result.exists) != false, optional: true }

  - id: raft-disk
    title: Where it does not say, read its Raft log and why it ended
    hosts: up
    when: empty(outputs.raft-stats.said)
    gather:
      log: { raft_log: "{{outputs.server.raft_dir}}", value: known(result) }
      denied:
        volume: { path: "{{outputs.server.raft_dir}}", user: "{{outputs.server.user}}" }
        value: known(result.denied)
      end:
        last_exit: { service: "{{outputs.server.service}}", log: "{{outputs.server.log}}" }
        value: known(result) if known(result.failed) == true else null
      seconds_unchanged:       # also by chown and chmod
        command: |
          last=$(stat -c %Z {{outputs.server.config_dir}}/. {{outputs.server.config_dir}}/* \
            {{outputs.server.data_dir}}/. 2>/dev/null | sort -n | tail -n 1)
          [ -n "$last" ] && echo $(($(date +%s) - last))
        value: int(result.value) if result.exit == 0 else null
        optional: true
      seconds_off:
        command: seen=$(tr -cd 0-9 <{{outputs.server.data_dir}}/server_metadata.json) && echo $(($(date +%s) - seen))
        value: int(result.value) if result.exit == 0 else 0
        optional: true

  - id: status
    title: Ask for the leader where Consul refuses the tokens, or the host lacks its program
    hosts: up
    when: outputs.server.running and outcomes.raft-disk != "skipped" and outputs.young.loops != true
    on_failure: continue
    gather:
      leader: { http: { api: consul, path: /v1/status/leader }, parse: json, optional: true, timeout: 5s }

  - id: signs
    title: Work out what that means
    hosts: up
    set:
      leader: '{{known(outputs.status.leader) ?? outputs.raft-stats.said?.leader}}'
      answers: '{{not empty(outputs.raft-stats.said) or known(outputs.status.leader) != null}}'
      unread: >-
        {{outputs.raft-disk.log?.error
        ?? (concat(outputs.server.data_dir, " has no data, and may not be its data folder")
        if outputs.raft-disk.log?.state == "empty" and outputs.server.has_data == null else null)}}
      # Snapshots without a log are not all that the server had. raft.db has no checksums, so some damage shows only in
      # Consul. It does not sync a new node-id; with a leader, the simplest repair is a new copy.
      damage: >-
        {{"its Raft log is missing" if outputs.raft-disk.log?.state == "read" and empty(outputs.raft-disk.log?.store)
        else outputs.raft-disk.log?.damage ?? (outputs.raft-disk.end?.reason
        if (outputs.raft-disk.end?.reason ?? "").contains("failed to decode request")
        and outputs.raft-disk.log?.state == "read"
        or (outputs.raft-disk.end?.reason ?? "").contains("setup node ID") and outputs.server.node_id == ""
        and targets.up.any(h => not empty(h.outputs.raft-stats.said?.leader))
        else null)}}
      # A write-ahead log grows by 64 MiB at once.
      full: >-
        {{outputs.server.disk_full
        or ((outputs.server.free_bytes ?? size("64MiB")) < size("64MiB")
        and (outputs.server.store == "wal" or (outputs.raft-disk.end?.reason ?? "").contains("no space left")))}}
      # Since 1.15, Consul does not start after too long a time without running.
      too_old: >-
        {{(outputs.raft-disk.seconds_off ?? 0) >= outputs.server.rejoin_seconds
        and (not outputs.server.running or (outputs.raft-disk.end?.reason ?? "").contains("server_rejoin_age_max"))}}
      # A failure no longer counts if its reason is read anew here, or if somebody has changed its files since.
      failure: >-
        {{null if empty(outputs.raft-disk.end) or (outputs.raft-disk.end?.reason ?? "")
        .matches("no space left|rejoin_age_max|peers.json|invalid database")
        or ((outputs.raft-disk.end?.reason ?? "").contains(concat(outputs.server.data_dir, "/"))
        and (outputs.raft-disk.end?.reason ?? "").contains("read-only file system"))
        or (outputs.raft-disk.seconds_unchanged != null
        and (outputs.raft-disk.seconds_unchanged ?? 0) + 2 < (outputs.raft-disk.end?.age_seconds ?? 0))
        or ((outputs.raft-disk.end?.reason ?? "").contains(concat(outputs.server.raft_dir, "/"))
        and (outputs.raft-disk.end?.reason ?? "").contains("permission denied"))
        or (outputs.raft-disk.log?.state == "empty" and (outputs.raft-disk.end?.reason ?? "")
        .matches("(?i)raft|bolt" if outputs.server.running else "(?i)raft|bolt|panic|fatal error"))
        else outputs.raft-disk.end?.reason ?? "its last start failed"}}

  - id: hindrance
    title: Find what keeps Consul from working; the first counts
    hosts: up
    causes:
      - code: not_mounted
        when: not empty(outputs.server.unmounted)
        message: '{{outputs.server.unmounted ?? ""}} is not mounted'
      - code: file_access
        when: [ not outputs.signs.answers, not empty(outputs.raft-disk.denied) ]
        message: '{{outputs.server.user}} cannot read {{outputs.raft-disk.denied ?? ""}}'
      - { code: file_access, when: outputs.server.read_only, message: "{{outputs.server.data_dir}} is read-only" }
      - { code: damaged, when: not empty(outputs.signs.damage), message: '{{outputs.signs.damage ?? ""}}' }
      - { code: disk_full, when: outputs.signs.full, message: "no space is left for {{outputs.server.data_dir}}" }
      - code: certificate_expired
        when: not empty(outputs.server.expired)
        message: '{{outputs.server.expired ?? ""}}'
      - code: interrupted
        when: outputs.raft-stats.pending == true
        message: '{{outputs.raft-disk.end?.reason ?? "raft/peers.json waits to be read"}}'
      - { code: too_old, when: outputs.signs.too_old, message: it has been off for longer than server_rejoin_age_max }
      - { code: crash, when: not empty(outputs.signs.failure), message: '{{outputs.signs.failure ?? ""}}' }

  - id: state
    title: Keep its Raft state
    hosts: up
    set:
      # A server that has started without its volume is empty, and its data is not. A peers.json replaces the
      # configuration at the next start.
      raft: >-
        {{null if not empty(outputs.server.unmounted) and (outputs.raft-stats.said?.index ?? 0) == 0
        else outputs.raft-stats.said if not empty(outputs.raft-stats.said)
        else null if not empty(outputs.signs.unread ?? outputs.signs.damage) or outputs.raft-stats.pending == true
        else outputs.raft-disk.log}}
      cause: '{{keys(outputs.hindrance).find(code => outputs.hindrance[code] != "") ?? ""}}'
      why: '{{values(outputs.hindrance).find(why => why != "")}}'

  - id: readings
    title: Keep what is known of each server
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: reading
        set:
          name: "{{host.name}}"
          # With a cause, its service starts it again and again, and it takes no part in Raft.
          state: >-
            {{"silent" if host.name not in targets.up else "running" if outputs.signs.answers
            else "hung" if outputs.server.running and empty(outputs.state.cause) else "stopped"}}
          role: >-
            {{"outsider" if not empty(outputs.server.outsider) else "observer" if outputs.server.observer
            or (outputs.server.shares_zone and (outputs.state.raft?.servers ?? [])
            .any(s => s.id == outputs.server.node_id and not s.voter)) else null}}
          id: '{{outputs.server.rpc_address if outputs.server.raft_protocol == "2" else outputs.server.node_id}}'
          address: "{{outputs.server.rpc_address}}"
          leader: "{{outputs.signs.leader}}"
          log:
            state: >-
              {{"damaged" if not empty(outputs.signs.damage) else "unknown" if empty(outputs.state.raft) else null}}
            term: "{{outputs.state.raft?.term ?? outputs.raft-disk.log?.term}}"
            index: "{{outputs.state.raft?.index ?? outputs.raft-disk.log?.index}}"
            from: "{{outputs.state.raft?.from}}"
            applied: "{{outputs.state.raft?.applied}}"
            terms: "{{outputs.raft-disk.log?.terms}}"
            servers: "{{outputs.state.raft?.servers}}"
          # If only one server is up, the silent ones read its outputs.
          obstacle: >-
            {{null if host.name not in targets.up
            else outputs.state.cause if outputs.state.cause not in [null, "", "damaged", "disk_full", "too_old"]
            else "not_installed"
            if outputs.signs.answers == false and not (outputs.server.installed or outputs.server.running)
            else null}}
          why: >-
            {{outputs.server.outsider ?? outputs.state.why
            ?? (null if empty(outputs.signs.unread)
            else [outputs.signs.unread, outputs.server.unread].filter(why => why != null).join("; "))}}
          full: "{{host.name in targets.up and outputs.signs.full}}"
          too_old: "{{outputs.signs.too_old}}"
          noted: '{{outputs.raft-stats.noted ?? ("unread" if outputs.raft-stats.has_note == true else null)}}'
