part: postgres/fence
description: |
  Keeps each old primary from taking writes, also after a reboot: now where it can be reached, and as a duty elsewhere.
  A part of postgres/failover.

steps:
  - id: fence
    title: Fence the old primary
    hosts: old
    still: primary-gone        # a confirmation can take minutes
    run: &fence { script: postgres.sh, args: [ fence ], idempotent: true }

  - id: fence-by-hand
    when: not empty(targets.silent) and (targets.primary.one.name in targets.silent or empty(targets.head))
    manual:
      instructions: >-
        Cut the power or the network of
        {{targets.primary.one.name if targets.primary.one.name in targets.silent else join(targets.silent)}}.
        Keep clients away from it until `refloat duty` has fenced it.
      deadline: 30m

  - id: fence-later
    title: Fence the silent servers when they come back, unless they are standbys
    why: A primary starts with its machine, and takes writes beside the new one.
    hosts: silent
    reach: later
    steps:
      - id: returned
        gather:
          it: { command: { script: postgres.sh, args: [ read ] }, parse: json, timeout: 1m }
      - id: replaced
        title: Has another server taken its place?
        when: outputs.returned.it.role == "primary"
        require:
          - that: outputs.returned.it?.manager == null and outputs.returned.it?.problem == null
            message: it cannot be read, or another program is in charge of it. Stop it by hand, and close the duty
          - that: outputs.returned.it.timeline <= outputs.new.server.timeline + 1
            message: it was promoted after this failover. Close the duty
          - count:
              hosts: copies
              command: { script: postgres.sh, args: [ read ] }
              parse: json
              timeout: 1m
              that: (result.value?.timeline ?? 0) > outputs.new.server.timeline
              at_least: 1
            message: no promoted copy can be reached, so this server may have the best one. See `refloat diagnose`
      - id: rival
        title: If both were promoted, does the one of this run still lead?
        when: outputs.returned.it.role == "primary" and outputs.returned.it.timeline > outputs.new.server.timeline
        require:
          every:
            hosts: candidate
            command: { script: postgres.sh, args: [ leads ] }
            parse: bool
            timeout: 1m
            that: result.value
          message: it was promoted too, and may be the only primary. See `refloat diagnose`
      - id: late-fence
        when: outputs.returned.it.role in ["primary", "blank", "damaged"]
        run: *fence
