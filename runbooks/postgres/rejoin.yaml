runbook: postgres/rejoin
title: Bring an old primary or a standby back as a standby
description: |
  Takes the mildest way that works: point the server at the primary, rewind it with pg_rewind, or give it a new copy
  with pg_basebackup. Its settings stay. Data that the primary lacks is set aside, not deleted.
owner: dba
risk: destructive
applies_to: { group: postgres, at_least: 2 }
include: postgres/cluster
lock: "postgres-{{params.cluster}}"

params:
  server: { type: host, of: postgres, description: The server to bring back }
  new_copy: { type: bool, default: false, description: Whether to take a new copy even if its data seems to fit }
  discard_data:
    type: bool
    default: false
    description: >-
      Whether to go on although it runs as a primary, has newer data, or has another cluster. Its data is set aside
  password:
    type: secret
    env: POSTGRES_REPLICATION_PASSWORD
    optional: true
    description: The password for replication, if no server has it any more

targets: { sources: "postgres:!server" }
rehearse: { params: { server: "postgres[-1]" } }

diagnose:
  - survey: postgres/survey
    rank: rejoin
    when: found.to_point != null
    params: { server: "{{found.to_point}}" }
    does: Make {{found.to_point}} follow {{found.primary}}
  - survey: postgres/survey
    rank: replace
    when: found.to_rebuild != null
    params: { server: "{{found.to_rebuild}}" }
    does: Make {{found.to_rebuild}} a standby of {{found.primary}}, by a rewind or a new copy
    loses: "{{#if found.own_writes}}commits that only {{found.to_rebuild}} has; its data is set aside{{/if}}"

steps:
  - include: postgres/read
  - include: postgres/compare
  - include: postgres/in-charge

  - id: is-out
    symptom:
      - that: params.new_copy or targets.server.one.name not in targets.following
        message: "{{targets.server}} follows the primary"
      - that: &other-primary targets.server.one.name not in targets.writers or len(targets.writers) > 1
        message: "{{targets.server}} is the only primary"

  - id: bring-back
    when: *other-primary
    steps:
      - id: safe
        require:
          - that: targets.server.one.name in targets.installed
            message: "{{targets.server}} cannot be reached, or has no cluster: make one with pg_createcluster"
          - that: targets.head.any(h => h.outputs.server.answers)
            message: no primary answers. Run postgres/start or postgres/failover first
          - that: >-
              params.discard_data or targets.server.one.name not in union(targets.writers, targets.ahead,
              targets.foreign).map(h => h.name)
            message: >-
              {{targets.server}} runs as a primary, has newer data than {{targets.head}}, or has another cluster. To
              set its data aside, add discard_data=true
          - that: params.discard_data or empty(targets.ahead)
            message: "{{targets.ahead}} may have newer data than {{targets.head}}: see `refloat diagnose`"
          - that: not union(targets.server, targets.head).any(h => h.outputs.server.disk_full)
            message: the disk of {{targets.server}} or of {{targets.head}} is full. Free some space first

      - include: postgres/way-back

      - id: agree
        confirm:
          message: |
            {{targets.server}} becomes a standby of {{targets.head}}, by {{outputs.way.by}}.
            {{#if targets.server.one.name in targets.blank}}
            It has no data. If its disk is only not mounted, mount that instead.
            {{else if outputs.way.by == "following"}}
            It keeps its data.
            {{else if outputs.way.by == "a rewind" and not outputs.way.keeps}}
            It has no commits of its own. If the rewind fails, it gets a new copy.
            {{else}}
            Commits that only it has leave the cluster. Its old data is kept in
            {{targets.server.one.outputs.server.data}}.before-{{run.id}}.
            {{/if}}
          type: "{{targets.server.one.name}}"

      - id: leads
        title: Does the primary still lead?
        require:
          every:
            hosts: head
            command: { script: postgres.sh, args: [ leads ] }
            parse: bool
            timeout: 1m
            that: result.value
          message: "{{targets.head}} is no longer a primary, so {{targets.server}} may have the best copy"

      - id: slot
        hosts: head
        when: outputs.way.slot != ""
        run: { script: postgres.sh, args: [ slots, "{{outputs.way.slot}}" ], idempotent: true }

      - id: checkpoint
        why: Until its first checkpoint, pg_rewind takes a new primary for one of the old timeline.
        hosts: head
        when: outputs.way.by == "a rewind"
        run: { script: postgres.sh, args: [ checkpoint ], idempotent: true }
        parse: bool
        repeat: { until: { that: outputs.checkpoint.value }, at_most: 1000 }

      - id: change
        hosts: server
        env:
          PRIMARY: "{{outputs.login.primary}}"
          PRIMARY_PORT: "{{outputs.head.server.port}}"
          DONOR: '{{first(targets.donor.map(h => h.outputs.lend.conninfo)) ?? ""}}'
          REPL_USER: "{{outputs.login.user}}"
          REPL_PASSWORD: '{{params.password ?? ""}}'
          STANDBY_NAME: "{{outputs.login.name}}"
        steps:
          - id: fence
            title: Stop it, and keep it from starting as a primary
            when: outputs.way.stops
            run: { script: postgres.sh, args: [ fence ], idempotent: true }
          - id: rewind
            when: outputs.way.by == "a rewind"
            timeout: 24h
            run: { script: postgres.sh, args: [ rewind, "{{outputs.way.keeps}}" ] }
            parse: bool
          - id: copy
            title: Set its data aside, and copy the primary's
            when: outputs.way.by == "a new copy" or outputs.rewind.value == false
            still: leads
            timeout: 24h
            run: { script: postgres.sh, args: [ copy ] }
          - id: repoint
            run: { script: postgres.sh, args: [ follow, "{{outputs.way.slot}}" ], idempotent: true }
          - id: unfence
            run: { script: postgres.sh, args: [ unfence ], idempotent: true }
          - id: start
            when: outputs.way.stops or not outputs.server.running
            service: { name: "{{outputs.server.unit}}", state: started }
          - id: streaming
            run: { script: postgres.sh, args: [ catch_up, "{{outputs.head.server.last_record}}" ], idempotent: true }
            parse: bool
            repeat: { until: { that: outputs.streaming.value }, at_most: 1000 }

      - { include: postgres/commit, hosts: head }

outputs:
  primary: first(targets.head.map(h => h.name))
  by: '"a new copy" if targets.server.one.outputs.rewind.value == false else outputs.way.by'
