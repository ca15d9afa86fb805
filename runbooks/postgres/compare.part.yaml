part: postgres/compare
description: |
  Finds the `head`, which is the primary if one can be reached, and what each other server needs to follow it. The
  servers say who they are, since the roles in an inventory are stale after a failover. Needs postgres/read, and the
  target `sources`: the servers that may be the head.

steps:
  - id: sort
    title: Who has a copy of the data, and who is the primary?
    pick:
      managed: { from: up, where: outputs.server.manager != "", at_least: 0 }
      unread: { from: "up:!managed", where: outputs.server.problem != "", at_least: 0 }
      installed: { from: "up:!managed:!unread", where: outputs.server.role != "absent", at_least: 0 }
      blank: { from: installed, where: outputs.server.role == "blank", at_least: 0 }
      damaged: { from: installed, where: outputs.server.role == "damaged", at_least: 0 }
      intact: { from: "installed:!blank:!damaged", at_least: 0 }
      typical:                 # a machine that was installed anew has a primary of its own
        from: intact
        highest:
          - len(targets.intact.filter(h => h.outputs.server.system == outputs.server.system))
          - 1 if outputs.server.role == "standby" else 0
          - outputs.server.timeline
          - outputs.server.last_record
        at_least: 0
      copies:
        from: intact
        where: targets.typical.any(h => h.outputs.server.system == outputs.server.system)
        at_least: 0
      foreign: { from: "intact:!copies", at_least: 0 }
      standbys: { from: copies, where: outputs.server.role == "standby", at_least: 0 }
      primaries: { from: copies, where: outputs.server.role == "primary", at_least: 0 }
      writers: { from: primaries, where: outputs.server.running, at_least: 0 }
      head:
        from: "primaries:&sources"
        highest: [ 1 if outputs.server.running else 0, outputs.server.timeline, outputs.server.last_record ]
        at_least: 0
      newest:                  # the one to promote. Of a former primary, only commits count.
        from: "copies:!primaries"
        highest:
          - outputs.server.timeline
          - outputs.server.last_record if outputs.server.role == "standby" else outputs.server.last_commit
          - 1 if outputs.server.role == "standby" else 0
          - 0 if outputs.server.disk_full else 1
          - 0 - outputs.server.apply_delay
          - 1 if outputs.server.answers else 0
        at_least: 0
      fed:                     # by a server that refloat cannot ask
        from: standbys
        where:
          - outputs.server.upstream_answers
          - not targets.up.any(h => h.outputs.server.addresses.any(a => a in outputs.server.upstream))
        at_least: 0

  - id: head
    set:
      server: "{{first(targets.head.map(h => h.outputs.server))}}"

  - id: fork
    hosts: installed
    set:
      at: "{{(outputs.head.server?.forks ?? []).find(f => f.timeline == outputs.server.timeline)?.at ?? 0}}"
      same_timeline: "{{outputs.server.timeline == outputs.head.server?.timeline}}"
      to_head: "{{(outputs.head.server?.addresses ?? []).any(a => a in outputs.server.upstream)}}"
      to_standby: "{{targets.standbys.any(h => h.outputs.server.addresses.any(a => a in outputs.server.upstream))}}"

  - id: place
    title: Who can follow the primary?
    pick:
      others: { from: "copies:!head", where: not empty(targets.head), at_least: 0 }
      ahead:                   # it may have the true history
        from: others
        where: >-
          outputs.server.timeline > outputs.head.server.timeline
          or outputs.fork.same_timeline and outputs.server.role == "primary"
          or outputs.fork.same_timeline and outputs.server.role == "standby"
          and outputs.server.last_record > outputs.head.server.last_record
          and not (outputs.server.streaming and outputs.head.server.running)
        at_least: 0
      diverged:
        from: others
        where: >-
          host.name in targets.ahead
          or (outputs.server.role != "standby" if outputs.fork.same_timeline
          else outputs.server.last_record >= outputs.fork.at)
        at_least: 0
      own_writes: { from: diverged, where: outputs.server.last_commit >= outputs.fork.at, at_least: 0 }
      outrun:                  # the primary no longer has the WAL that it needs
        from: "others:!diverged"
        where:
          - outputs.server.last_record < outputs.head.server.oldest
          - not (outputs.server.has_archive or outputs.server.streaming)
        at_least: 0
      in_line: { from: "standbys:&others:!diverged:!outrun", at_least: 0 }
      following:               # a standby says `streaming` for a minute after its link is cut
        from: in_line
        where:
          - outputs.head.server.running and outputs.server.upstream_answers
          - outputs.server.streaming and outputs.fork.same_timeline
          - not outputs.fork.to_head or outputs.server.standby_name in outputs.head.server.senders
        at_least: 0
      holding:                 # a delayed standby connects only when it has applied what it has
        from: "in_line:!following"
        where:
          - outputs.server.holds_back and outputs.server.upstream_answers
          - outputs.fork.to_head or outputs.fork.to_standby
        at_least: 0

  - id: sync
    title: Do enough standbys confirm commits?
    set:
      short: >-
        {{targets.head.any(h => h.outputs.server.answers and h.outputs.server.needed > len(
        (targets.following.map(s => s.outputs.server.standby_name) if h.outputs.server.commits_wait
        else h.outputs.server.senders)
        .filter(name => name in h.outputs.server.sync_names or "*" in h.outputs.server.sync_names)))}}
