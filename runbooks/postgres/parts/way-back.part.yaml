part: postgres/way-back
description: |
  Finds how a server logs in at the primary, and the mildest way to make it a standby. A part of postgres/rejoin.
needs: { parts: [ postgres/compare ], params: [ server, new_copy, password ] }

steps:
  - id: lender
    title: Whose primary_conninfo can it take, if it has none?
    pick:
      donor:
        from: "copies:!server"
        where: [ outputs.server.standby_name != "", targets.server.one.outputs.server.standby_name == "" ]
        highest: 1 if outputs.server.streaming else 0
        at_least: 0

  - id: lend
    hosts: donor
    sensitive: true
    env: &launch { LAUNCH: "{{outputs.server.launch}}" }
    gather:
      conninfo: { command: { script: postgres.sh, args: [ conninfo ] }, timeout: 1m }

  - id: names
    title: Which names of synchronous standbys are free?
    set:
      own: "{{[lower(targets.server.one.name), snake(targets.server.one.name)]}}"
      free: >-
        {{outputs.head.server.sync_names.minus(["*"]).minus(outputs.head.server.senders)
        .minus(targets.others.map(h => h.outputs.server.standby_name))}}

  - id: login
    set:
      primary: '{{targets.head.one.vars.pg_address ?? outputs.head.server.addresses.join(" ")}}'
      user: "{{targets.server.one.vars.repl_user ?? outputs.head.server.repl_user}}"
      name: >-
        {{outputs.names.free.find(name => name in outputs.names.own)
        ?? outputs.names.free.find(name => name != outputs.head.server.standby_name)
        ?? first(outputs.names.free) ?? snake(targets.server.one.name)}}

  - id: route
    title: Can it log in at the primary?
    hosts: server
    env:
      LAUNCH: "{{outputs.server.launch}}"
      PRIMARY: "{{outputs.login.primary}}"
      PRIMARY_PORT: "{{outputs.head.server.port}}"
      DONOR: '{{first(targets.donor.map(h => h.outputs.lend.conninfo)) ?? ""}}'
      REPL_USER: "{{outputs.login.user}}"
      REPL_PASSWORD: '{{params.password ?? ""}}'
    gather:
      it: { command: { script: postgres.sh, args: [ route ] }, parse: json, timeout: 1m }
      free: { disk: "{{dirname(outputs.server.data)}}", value: result.free_bytes }

  - id: logs-in
    require:
      that: targets.server.one.outputs.route.it?.refusal == null
      message: >-
        {{targets.server}} cannot replicate from {{targets.head}}:
        {{targets.server.one.outputs.route.it?.refusal ?? ""}}. Repair the network or pg_hba.conf, set pg_address, or
        export POSTGRES_REPLICATION_PASSWORD

  - id: way
    set:
      by: >-
        {{"a new copy" if params.new_copy
        or targets.server.one.name not in targets.others.minus(union(targets.outrun, targets.unlike, targets.unproven,
        targets.overwritten))
        else "following" if targets.server.one.name not in targets.diverged
        else "a rewind" if targets.server.all(h => h.outputs.server.rewindable and h.outputs.fork.at > 0
        and h.outputs.route.it?.may_rewind == true and "pg_rewind" not in h.outputs.server.lacks)
        else "a new copy"}}
      stops: "{{params.new_copy or targets.server.one.name not in targets.in_line}}"
      keeps: "{{targets.server.one.name in targets.own_writes}}"
      slot: >-
        {{targets.server.one.outputs.server.slot if targets.server.one.outputs.server.slot != ""
        or targets.server.one.outputs.server.standby_name != ""
        else snake(targets.server.one.name)
        if outputs.head.server.slots_in_use or outputs.head.server.slot != "" else ""}}

  - id: can-copy               # also after a rewind that fails
    require:
      that: outputs.way.by == "following" or "pg_basebackup" not in targets.server.one.outputs.server.lacks
      message: "{{targets.server}} lacks pg_basebackup. Install it beside its program postgres"

  - id: room
    title: Is there room beside the old data?
    hosts: head
    when: outputs.way.by == "a new copy" or outputs.way.by == "a rewind" and outputs.way.keeps
    env: *launch
    require:
      command: { script: postgres.sh, args: [ size ] }
      parse: int
      timeout: 2m
      that: result.value < targets.server.one.outputs.route.free or targets.server.one.name in targets.blank
      message: >-
        {{targets.server}} has no room for a second copy beside {{targets.server.one.outputs.server.data}}. Free some
        space, or move that data to another disk
