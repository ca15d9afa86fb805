part: postgres/fence
description: |
  Keeps each old primary from taking writes, also after a reboot: now where it can be reached, and as a duty elsewhere.
  A part of postgres/failover.
needs: { parts: [ postgres/compare ], steps: [ primary-gone, new ], targets: [ primary, candidate, old ] }

steps:
  - id: fence
    title: Fence the old primary
    hosts: old
    still: primary-gone        # a confirmation can take minutes
    env: &launch { LAUNCH: "{{outputs.server.launch}}" }
    run: &fence { script: postgres.sh, args: [ fence ], idempotent: true }

  - id: fence-by-hand
    when:
      - not empty(targets.silent)
      - targets.primary.one.name in targets.silent or empty(targets.head) or not empty(targets.ahead)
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
      - id: returned-unit      # as in postgres/read
        gather:
          launch:
            settings:
              service: '{{vars.pg_service ?? ""}}'
              program: [ postgres, postmaster, pg_ctl ]
              next_start: true
              paths: { folder: [ -D, --pgdata, $PGDATA ], file: [ -c config_file, --config_file, --config-file ] }
              keys: { port: [ -p, -c port, --port ], pgport: $PGPORT, options: -o }
            value: >-
              concat("|||||||", result.error) if result.error != null
              else "|||||||several units start PostgreSQL: set pg_service"
              if vars.pg_service == null and not empty(result.launch.others)
              else [result.launch.service, result.launch.program, result.values.folder,
              result.values.file ?? (result.values.options ?? "").split(" ")
              .filter(word => word.matches("config[_-]file=/")).map(word => word.split("=")[-1]).last(),
              result.launch.user, result.values.port if (result.values.port ?? "").matches("^[0-9]+$") else "",
              result.values.pgport].map(field => field ?? "").join("|")
      - id: returned
        env: &returned { LAUNCH: "{{outputs.returned-unit.launch}}" }
        gather:
          it: { command: { script: postgres.sh, args: [ read ] }, parse: json, timeout: 1m }
      - id: same-cluster
        require:
          - that: outputs.returned.it?.manager == null and outputs.returned.it?.problem == null
            message: it cannot be read, or another program is in charge of it. Stop it by hand, and close the duty
          - that: (outputs.returned.it?.system ?? outputs.new.server.system) == outputs.new.server.system
            message: refloat finds another cluster there. If it also has the old one, stop that by hand. Close the duty
      - id: replaced
        title: Has another server taken its place?
        when: outputs.returned.it.role == "primary"
        env: *launch
        require:
          - that: outputs.returned.it.timeline <= outputs.new.server.timeline + 1
            message: it was promoted after this failover. Close the duty
          - count:
              hosts: copies
              command: { script: postgres.sh, args: [ read ] }
              parse: json
              timeout: 1m
              that: >-
                result.value?.system == outputs.new.server.system
                and result.value.timeline > outputs.new.server.timeline
              at_least: 1
            message: no promoted copy can be reached, so this server may have the best one. See `refloat diagnose`
      - id: rival
        title: If both were promoted, does the one of this run still lead?
        when: outputs.returned.it.role == "primary" and outputs.returned.it.timeline > outputs.new.server.timeline
        env: *launch
        require:
          every: &leads
            hosts: candidate
            command: { script: postgres.sh, args: [ leads ] }
            parse: bool
            timeout: 1m
            that: result.value
          message: it was promoted too, and may be the only primary. See `refloat diagnose`
      - id: took-writes
        when:
          - outputs.returned.it.role == "primary"
          - >-
            (outputs.returned.it?.last_commit ?? 0) >= (outputs.new.server.forks
            .find(f => f.timeline == outputs.returned.it.timeline)?.at ?? outputs.new.server.last_record + 1)
        steps:
          - id: not-alone
            title: Does another server take writes?
            when: outputs.returned.it?.running == true
            env: *launch
            require:
              count: { <<: *leads, hosts: copies, at_least: 1 }
              message: it has taken writes, and is the only primary that runs. See `refloat diagnose`
          - id: tell-writes
            note: >-
              {{host.name}} has taken writes that the new primary lacks. The fence leaves them on its disk, where
              clients no longer get them; postgres/rejoin sets them aside.
      - id: late-fence
        when: outputs.returned.it.role in ["primary", "blank", "damaged", "unknown"]
        env: *returned
        run: *fence
