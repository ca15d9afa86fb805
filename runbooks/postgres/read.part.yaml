part: postgres/read
description: Reads each server, running or stopped, into `outputs.server`. Needs postgres/cluster.

steps:
  - id: reach
    pick:
      up: { from: postgres, reachable: true, at_least: 0 }
      silent: { from: postgres, reachable: false, at_least: 0 }

  - id: see
    title: Read the servers
    hosts: postgres
    when: host.name in targets.up
    gather:
      it: { command: { script: postgres.sh, args: [ read ] }, parse: json, timeout: 1m }

  - id: facts
    hosts: postgres
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: server
        set:
          role: '{{outputs.see.it?.role ?? "unknown"}}'             # primary, standby, fenced, blank, damaged or absent
          manager: '{{outputs.see.it?.manager ?? ""}}'              # another program that is in charge
          problem: '{{outputs.see.it?.problem ?? ""}}'              # why it cannot be read
          unit: '{{outputs.see.it?.unit ?? ""}}'
          user: '{{outputs.see.it?.user ?? ""}}'
          data: '{{outputs.see.it?.data ?? ""}}'
          port: "{{outputs.see.it?.port ?? vars.pg_port ?? first(targets.up.map(h => h.outputs.see.it?.port)) ?? 5432}}"
          running: "{{outputs.see.it?.running ?? false}}"
          answers: "{{outputs.see.it?.answers ?? false}}"
          denied: "{{outputs.see.it?.denied ?? false}}"             # it refuses its own user
          disabled: "{{outputs.see.it?.disabled ?? false}}"         # in start.conf
          crashed: "{{outputs.see.it?.crashed ?? false}}"           # its last start failed
          disk_full: "{{outputs.see.it?.disk_full ?? false}}"
          why: '{{outputs.see.it?.why ?? ""}}'                      # its last error
          # Its copy. Positions in the WAL are numbers of bytes.
          system: '{{outputs.see.it?.system ?? ""}}'
          timeline: "{{outputs.see.it?.timeline ?? 0}}"
          last_record: "{{outputs.see.it?.last_record ?? 0}}"
          last_commit: "{{outputs.see.it?.last_commit ?? 0}}"
          oldest: "{{outputs.see.it?.oldest ?? 0}}"
          forks: "{{outputs.see.it?.forks ?? []}}"                  # where each earlier timeline ends
          rewindable: "{{outputs.see.it?.rewindable ?? false}}"
          # As a standby
          standby_name: '{{outputs.see.it?.standby_name ?? ""}}'    # empty without a primary_conninfo
          slot: '{{outputs.see.it?.slot ?? ""}}'
          upstream: "{{outputs.see.it?.upstream ?? []}}"            # the names and addresses that it streams from
          upstream_answers: "{{outputs.see.it?.upstream_answers ?? false}}"
          streaming: "{{outputs.see.it?.streaming ?? false}}"
          apply_delay: "{{outputs.see.it?.apply_delay ?? 0}}"
          holds_back: "{{outputs.see.it?.holds_back ?? false}}"     # it waits for that delay
          paused: "{{outputs.see.it?.paused ?? false}}"
          has_archive: "{{outputs.see.it?.has_archive ?? false}}"
          # As a primary
          senders: "{{outputs.see.it?.senders ?? []}}"              # the names of the standbys that stream
          sync_names: "{{outputs.see.it?.sync_names ?? []}}"
          needed: "{{outputs.see.it?.needed ?? 0}}"                 # how many of them confirm a commit
          released: "{{outputs.see.it?.released ?? false}}"         # by postgres/synchronous
          commits_wait: "{{outputs.see.it?.commits_wait ?? false}}"
          local_commits: "{{outputs.see.it?.local_commits ?? false}}"
          read_only: "{{outputs.see.it?.read_only ?? false}}"
          slots_in_use: "{{outputs.see.it?.slots_in_use ?? false}}"
          idle_slots: "{{outputs.see.it?.idle_slots ?? []}}"
          repl_user: '{{outputs.see.it?.repl_user ?? ""}}'
          addresses: >-
            {{union([vars.pg_address ?? host.address, host.address, host.name], outputs.see.it?.addresses ?? [])}}
