part: postgres/compare
description: |
  Finds the `head`, which is the primary if one can be reached, and what each other server needs to follow it. The
  servers say who they are, since the roles in an inventory are stale after a failover. The target `sources` has the
  servers that may be the head.
needs: { parts: [ postgres/read ], targets: [ sources ] }

steps:
  - id: sort
    title: Who has a copy of the data?
    pick:
      managed: { from: up, where: outputs.server.manager != "", at_least: 0 }
      unread: { from: up, where: outputs.server.problem != "" and not outputs.server.hidden, at_least: 0 }
      installed:
        from: up
        where: outputs.server.role != "absent" and outputs.server.problem == "" and not outputs.server.hidden
        at_least: 0
      blank: { from: installed, where: outputs.server.role == "blank", at_least: 0 }
      damaged: { from: installed, where: outputs.server.role == "damaged", at_least: 0 }
      unknown: { from: installed, where: outputs.server.role == "unknown", at_least: 0 }   # it may be the newest
      intact: { from: "installed:!blank:!damaged:!unknown", at_least: 0 }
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
      overwritten:             # by a primary that went back in time. Only their memory may have the commits it lost
        from: standbys
        where: >-
          outputs.server.overwritten or targets.writers.any(h => outputs.server.replayed > h.outputs.server.last_record
          and outputs.server.standby_name in h.outputs.server.overtaken_by)
        at_least: 0

  - id: branches
    title: Do the copies have one history?
    hosts: copies
    steps:
      - id: apart
        set:
          from: >-             # the copies on other timelines. Two promotions can give timelines of one number
            {{targets.copies.filter(h => h.outputs.server.timeline != outputs.server.timeline
            or not (h.outputs.server.forks.subset(outputs.server.forks)
            or outputs.server.forks.subset(h.outputs.server.forks))).map(h => h.name)}}
      - id: branch
        set:
          lacks: >-            # those of them with commits past the point where the two histories part
            {{targets.copies.filter(h => h.name in outputs.apart.from and [h.outputs.server].any(other =>
            [first(outputs.server.forks.minus(other.forks))].any(mine =>
            [first(other.forks.minus(outputs.server.forks))].any(theirs => other.last_commit >= (
            min(mine?.at ?? outputs.server.last_record + 1, theirs?.at ?? other.last_record + 1)
            if (mine?.timeline ?? outputs.server.timeline) == (theirs?.timeline ?? other.timeline)
            else last(other.forks.filter(f => f in outputs.server.forks))?.at ?? 0))))).map(h => h.name)}}
          obstacle: >-         # why it could not lead
            {{"its disk is full. Free some space there" if outputs.server.disk_full
            else "its disk is read-only. Check it, and mount it for writing" if outputs.server.disk_read_only
            else "it hangs. Stop it" if outputs.server.hung or outputs.server.stalled
            else "its WAL was overwritten. Save its data with pg_dump, and stop it" if host.name in targets.overwritten
            else concat("it needs the primary's ", join(outputs.server.too_low), ". Set that, and restart it")
            if not empty(outputs.server.too_low)
            else "it has default_transaction_read_only on. Turn that off" if outputs.server.read_only
            else "it listens only on localhost. Set listen_addresses and restart it, or set pg_address if that is meant"
            if outputs.server.local_only and vars.pg_address == null else ""}}

  - id: rank
    title: Who is the primary, and who could take its place?
    pick:
      stray:                   # its timeline is later and has no commit, while the earlier one went on without a fence
        from: copies
        where:
          - >-
            targets.copies.any(h => h.name in outputs.branch.lacks and host.name not in h.outputs.branch.lacks
            and h.outputs.server.timeline < outputs.server.timeline and h.outputs.server.role != "fenced")
          - >-                 # only the primary of a timeline has all of it
            empty(union(targets.silent, targets.unknown))
            or targets.primaries.any(h => h.name not in outputs.apart.from
            and h.outputs.branch.lacks == outputs.branch.lacks)
        at_least: 0
      head:
        from: "primaries:&sources"
        highest:
          - 1 if outputs.server.running else 0
          - 0 if host.name in targets.stray else 1
          - outputs.server.timeline
          - outputs.server.last_record
        at_least: 0
      newest:                  # the one to promote. Of a former primary, only commits count.
        from: "copies:!primaries"
        highest:
          - 0 if host.name in targets.stray or host.name in targets.overwritten else 1
          - outputs.server.timeline
          - outputs.server.last_record if outputs.server.role == "standby" else outputs.server.last_commit
          - 1 if outputs.branch.obstacle == "" and not outputs.server.crashed else 0
          - 1 if outputs.server.role == "standby" else 0
          - 0 if outputs.server.blocked or outputs.server.paused or outputs.server.crowded else 1
          - 0 - outputs.server.apply_delay
          - 1 if outputs.server.answers else 0
          - outputs.server.replayed
        at_least: 0
      newer:                   # stopped primaries with commits that it lacks
        from: primaries
        where: >-
          not outputs.server.running and targets.newest.any(h =>
          outputs.server.timeline > h.outputs.server.timeline and host.name not in targets.stray
          or host.name in h.outputs.branch.lacks
          and (outputs.server.timeline >= h.outputs.server.timeline or h.name in targets.stray)
          or host.name not in h.outputs.apart.from and outputs.server.last_commit > h.outputs.server.last_record)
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
      lacks: "{{first(targets.head.map(h => h.outputs.branch.lacks)) ?? []}}"

  - id: fork
    hosts: installed
    set:
      at: "{{(outputs.head.server?.forks ?? []).find(f => f.timeline == outputs.server.timeline)?.at ?? 0}}"
      same_timeline: "{{host.name in targets.copies and targets.head.any(h => host.name not in h.outputs.apart.from)}}"
      to_head: "{{(outputs.head.server?.addresses ?? []).any(a => a in outputs.server.upstream)}}"
      to_standby: "{{targets.standbys.any(h => h.outputs.server.addresses.any(a => a in outputs.server.upstream))}}"

  - id: kept
    title: Does the primary still have the last record of each other server?
    hosts: copies
    run_on: head
    when:
      - outputs.server.mark != ""
      - outputs.server.role == "standby" if outputs.fork.same_timeline else outputs.server.last_record < outputs.fork.at
    env: { LAUNCH: "{{outputs.head.server.launch}}", PG_SERVICE: "{{outputs.head.server.unit}}", PG_PORT: "" }
    gather:
      mark:
        command:
          script: postgres.sh
          args: [ mark, "{{outputs.server.last_record}}", "{{outputs.server.timeline}}" ]
        timeout: 1m

  - id: shared
    title: Does the one to promote have the last commit of each other server?
    hosts: copies
    run_on: newest
    when:
      - empty(targets.writers) and outputs.server.commit_mark.matches("^[0-9]+$")
      - >-
        targets.newest.any(h => h.name != host.name and host.name not in h.outputs.apart.from
        and outputs.server.last_commit <= h.outputs.server.last_record)
    env:
      LAUNCH: "{{targets.newest.one.outputs.server.launch}}"
      PG_SERVICE: "{{targets.newest.one.outputs.server.unit}}"
      PG_PORT: ""
    gather:
      mark:
        command:
          script: postgres.sh
          args: [ mark, "{{outputs.server.last_commit}}", "{{outputs.server.timeline}}" ]
        timeout: 1m

  - id: marks
    hosts: copies
    set:
      differ: >-
        {{outputs.server.mark.matches("^[0-9]+$") and (outputs.kept.mark ?? "").matches("^([0-9]+|none)$")
        and outputs.kept.mark != outputs.server.mark}}
      error: >-                # why they cannot be compared
        {{null if outputs.kept.mark == null
        else outputs.kept.mark if not outputs.kept.mark.matches("^([0-9]+|none)$")
        else null if outputs.server.mark.matches("^[0-9]+$") else outputs.server.mark}}

  - id: place
    title: Who can follow the primary?
    pick:
      others: { from: "copies:!head", where: not empty(targets.head), at_least: 0 }
      rivals:                  # they have commits that the head lacks, and no failover has given these up
        from: others
        where: host.name in outputs.head.lacks and outputs.server.role != "fenced"
        at_least: 0
      split:                   # on the timeline of the one to promote, with a commit that it lacks
        from: copies
        where:
          - (outputs.shared.mark ?? "").matches("^([0-9]+|none)$")
          - outputs.shared.mark != outputs.server.commit_mark
        at_least: 0
      compared:                # the head's WAL spans their last record
        from: others
        where:
          - outputs.server.last_record <= outputs.head.server.last_record
          - outputs.server.last_record >= outputs.head.server.oldest
        at_least: 0
      unlike:                  # a failover has given up the commits of a fenced one
        from: compared
        where: outputs.marks.differ or outputs.marks.error != null and outputs.server.role == "fenced"
        at_least: 0
      forgotten:               # the primary went back in time, and has written past it
        from: "unlike:!overwritten"
        where: outputs.server.role != "fenced"
        at_least: 0
      unproven:                # it may be one of those
        from: "compared:!unlike:!overwritten"
        where: outputs.marks.error != null and not outputs.server.streaming
        at_least: 0
      ahead:                   # it may have the true history
        from: others
        where: >-
          outputs.server.timeline > outputs.head.server.timeline and host.name not in targets.stray
          or host.name in targets.rivals
          and (outputs.server.timeline >= outputs.head.server.timeline or targets.head.one.name in targets.stray)
          or outputs.fork.same_timeline and outputs.server.role == "primary" or host.name in targets.forgotten
          or host.name in targets.overwritten
          or outputs.fork.same_timeline and outputs.server.role == "standby"
          and outputs.server.last_record > outputs.head.server.last_record
          and not (outputs.server.streaming and outputs.head.server.running)
        at_least: 0
      diverged:
        from: others
        where: >-
          host.name in targets.ahead or host.name in targets.unlike or host.name in targets.unproven
          or (outputs.server.role != "standby" if outputs.fork.same_timeline
          else outputs.server.last_record >= outputs.fork.at
          or not outputs.server.forks.subset(outputs.head.server.forks))
        at_least: 0
      own_writes:
        from: diverged
        where: outputs.fork.same_timeline or host.name in outputs.head.lacks or host.name in targets.unlike
        at_least: 0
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
