part: postgres/read
description: Reads each server, running or stopped, into `outputs.server`.
needs: { parts: [ postgres/cluster ] }

steps:
  - id: reach
    pick:
      up: { from: postgres, reachable: true, at_least: 0 }
      silent: { from: postgres, reachable: false, at_least: 0 }

  - id: each
    title: Read the servers
    hosts: postgres
    when: host.name in targets.up
    steps:
      - id: unit
        title: How does a unit start PostgreSQL?
        gather:
          launch:                  # for postgres.sh: UNIT|PROGRAM|FOLDER|SETTINGS|USER|PORT|PGPORT|ERROR
            settings:
              service: '{{vars.pg_service ?? ""}}'
              program: [ postgres, postmaster, pg_ctl ]
              next_start: true
              paths: { folder: [ -D, --pgdata, $PGDATA ], file: [ -c config_file, --config_file, --config-file ] }
              keys: { port: [ -p, -c port, --port ], pgport: $PGPORT, options: -o }   # pg_ctl passes -o on
            value: >-
              concat("|||||||", result.error) if result.error != null
              else "|||||||several units start PostgreSQL: set pg_service"
              if vars.pg_service == null and not empty(result.launch.others)
              else [result.launch.service, result.launch.program, result.values.folder,
              result.values.file ?? (result.values.options ?? "").split(" ")
              .filter(word => word.matches("config[_-]file=/")).map(word => word.split("=")[-1]).last(),
              result.launch.user, result.values.port if (result.values.port ?? "").matches("^[0-9]+$") else "",
              result.values.pgport].map(field => field ?? "").join("|")

      - id: see
        title: Read the server
        env: { LAUNCH: '{{outputs.unit.launch ?? ""}}' }
        gather:
          it: &read { command: { script: postgres.sh, args: [ read ] }, parse: json, timeout: 1m }

      - id: patroni
        title: Where does Patroni keep the data?
        when: outputs.see.it?.patroni != null
        gather:
          it:
            settings:
              program: patroni
              default_files: [ "{{outputs.see.it.patroni}}" ]
              paths:
                { data: postgresql.data_dir, settings: postgresql.config_dir, bin: postgresql.bin_dir, log: log.dir }
              keys: { consul: consul.host }
              lists: { etcd: [ etcd3.hosts, etcd3.host, etcd.hosts, etcd.host ] }
            value: known(result)

      - id: patroni-launch
        when: outputs.patroni.it?.values?.data != null
        set:
          launch: >-
            patroni:{{outputs.patroni.it.launch.service ?? "patroni"}}|{{#if outputs.patroni.it.values.bin
            != null}}{{outputs.patroni.it.values.bin}}/postgres{{/if}}|{{outputs.patroni.it.values.data}}|{{
            outputs.patroni.it.values.settings ?? outputs.patroni.it.values.data}}/postgresql.conf

      - id: see-patroni
        title: Read the server of Patroni
        when: outputs.patroni-launch.launch != null
        env: { LAUNCH: "{{outputs.patroni-launch.launch}}" }
        gather: { it: *read }

      - id: seen
        set: { it: "{{outputs.see-patroni.it ?? outputs.see.it}}" }

      - id: disk
        title: Is the data mounted and readable, with room?
        when: outputs.seen.it?.data != null
        gather:
          it: { volume: { path: "{{outputs.seen.it.data}}", user: '{{outputs.seen.it?.user ?? "postgres"}}' } }

      - id: served
        title: Is its certificate valid?
        when: outputs.seen.it?.certificate != null
        gather:
          expired: { certificate: "{{outputs.seen.it.certificate}}", value: known(result).expired == true }

      - id: ended
        title: Why is it stopped, or does not stream?
        when:
          - outputs.seen.it?.unit != null
          - >-
            outputs.seen.it?.running != true
            or outputs.seen.it.role == "standby" and outputs.seen.it?.streaming == false
        gather:
          it:
            last_exit: { service: "{{outputs.seen.it.unit}}", log: '{{vars.pg_log ?? outputs.seen.it?.log ?? ""}}' }

      - id: collected              # a start that fails early logs nothing there
        title: What has logging_collector got?
        when:
          - outcomes.ended == "ok" and outputs.seen.it?.log_folder != null
          - >-
            outputs.seen.it?.running == true or outputs.ended.it.error != null or empty(outputs.ended.it.lines)
            or outputs.ended.it.lines[-4:].any(line => line.contains("logging collector"))
            and not outputs.ended.it.lines[-4:].any(line => line.contains("FATAL: "))
        gather:
          it: { last_exit: { service: "{{outputs.seen.it.unit}}", log: "{{outputs.seen.it.log_folder}}" } }

  - id: facts
    hosts: postgres
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: known
        set:
          disk: "{{known(outputs.disk.it)}}"
          exit: "{{known(outputs.collected.it ?? outputs.ended.it)}}"
      - id: doubt
        set:
          unread: >-           # why its files may not be all that it has
            {{concat(outputs.known.disk.unmounted, " is not mounted") if outputs.known.disk?.unmounted != null
            else concat(outputs.known.disk.broken_link, " is a link to nothing")
            if outputs.known.disk?.broken_link != null
            and (outputs.seen.it?.system == null or outputs.known.disk.broken_link.matches("/pg_wal$|/pg_tblspc/"))
            else outputs.seen.it?.unread
            ?? (outputs.known.disk?.error if outputs.seen.it?.system == null or outputs.seen.it?.running == true
            else null) ?? ""}}
          broken: >-           # only a start shows this damage
            {{outputs.known.exit?.failed == true and outputs.seen.it?.running != true
            and (outputs.known.exit?.lines ?? []).any(line => line.contains("could not locate a valid checkpoint"))}}
          quoted: >-           # a standby that runs and does not stream has no exit, but an error
            {{(outputs.known.exit?.lines ?? []).filter(line => outputs.seen.it?.running == true
            and line.matches("FATAL: |forked off")
            and not line.matches("FATAL: +(the database system|terminating)"))
            .map(line => line.split("FATAL: ")[-1].split("LOG: ")[-1].trim()).last()}}
      - id: server
        set:
          # primary, standby, fenced, blank, damaged, absent or unknown
          role: >-
            {{"unknown" if outputs.doubt.unread != "" and outputs.seen.it?.running != true
            else "damaged" if outputs.doubt.broken and outputs.seen.it?.system != null
            else outputs.seen.it?.role ?? "unknown"}}
          unread: "{{outputs.doubt.unread}}"                        # if it is stopped, its copy is unknown
          launch: '{{outputs.patroni-launch.launch ?? outputs.unit.launch ?? ""}}'   # LAUNCH for postgres.sh
          manager: '{{outputs.seen.it?.manager ?? ""}}'              # another program that is in charge
          hidden: >-                                                # that program may run another cluster than this
            {{outputs.seen.it?.manager not in [null, "repmgrd"] and outputs.see-patroni.it == null}}
          problem: '{{outputs.seen.it?.problem ?? ""}}'              # why it cannot be read
          unit: '{{outputs.seen.it?.unit ?? ""}}'
          user: '{{outputs.seen.it?.user ?? ""}}'
          data: '{{outputs.seen.it?.data ?? ""}}'
          port: >-
            {{outputs.seen.it?.port ?? vars.pg_port ?? first(targets.up.map(h => h.outputs.seen.it?.port)) ?? 5432}}
          running: "{{outputs.seen.it?.running ?? false}}"
          answers: "{{outputs.seen.it?.answers ?? false}}"
          denied: "{{outputs.seen.it?.denied ?? false}}"             # it refuses its own user
          hung: "{{outputs.seen.it?.hung ?? false}}"                 # a query gets no answer
          crowded: "{{outputs.seen.it?.crowded ?? false}}"           # no connection is left for a client
          expired: '{{outputs.seen.it.certificate if outputs.served.expired == true else ""}}'
          disabled: "{{outputs.seen.it?.disabled ?? false}}"         # in start.conf
          crashed: "{{outputs.known.exit?.failed ?? false}}"        # its last start failed
          why: >-
            {{outputs.doubt.unread if outputs.doubt.unread != "" else outputs.seen.it?.why ?? outputs.seen.it?.damage
            ?? outputs.doubt.quoted ?? outputs.known.exit?.reason ?? outputs.known.exit?.error ?? ""}}
          disk_full: >-
            {{outputs.known.disk?.full == true or (outputs.known.disk?.free_bytes ?? size("1GiB")) < size("16MiB")}}
          disk_read_only: "{{outputs.known.disk?.writable == false}}"
          unmounted: '{{outputs.known.disk?.unmounted ?? ""}}'      # a disk that it should have
          closed: '{{outputs.known.disk?.denied ?? ""}}'            # a file that its user cannot read
          lacks: "{{outputs.seen.it?.lacks ?? []}}"                  # of pg_basebackup and pg_rewind
          other_units: "{{outputs.seen.it?.other_units ?? []}}"      # of other replicated clusters
          # Its copy. Positions in the WAL are numbers of bytes.
          system: '{{outputs.seen.it?.system ?? ""}}'
          timeline: "{{outputs.seen.it?.timeline ?? 0}}"
          last_record: "{{outputs.seen.it?.last_record ?? 0}}"
          last_commit: "{{outputs.seen.it?.last_commit ?? 0}}"
          committed: '{{outputs.seen.it?.committed ?? ""}}'          # the time of that commit in UTC, if it is known
          mark: '{{outputs.seen.it?.mark ?? ""}}'                    # a checksum of the last record, or an error
          commit_mark: '{{outputs.seen.it?.commit_mark ?? ""}}'      # the same for the last commit
          oldest: "{{outputs.seen.it?.oldest ?? 0}}"
          forks: "{{outputs.seen.it?.forks ?? []}}"                  # where each earlier timeline ends
          rewindable: "{{outputs.seen.it?.rewindable ?? false}}"
          # As a standby
          standby_name: '{{outputs.seen.it?.standby_name ?? ""}}'    # empty without a primary_conninfo
          slot: '{{outputs.seen.it?.slot ?? ""}}'
          upstream: "{{outputs.seen.it?.upstream ?? []}}"            # the names and addresses that it streams from
          upstream_answers: "{{outputs.seen.it?.upstream_answers ?? false}}"
          streaming: "{{outputs.seen.it?.streaming ?? false}}"
          apply_delay: "{{outputs.seen.it?.apply_delay ?? 0}}"
          holds_back: "{{outputs.seen.it?.holds_back ?? false}}"     # it waits for that delay
          paused: "{{outputs.seen.it?.paused ?? false}}"
          blocked: "{{outputs.seen.it?.blocked ?? false}}"           # a query holds its replay up
          replayed: "{{outputs.seen.it?.replayed ?? 0}}"
          overwritten: "{{outputs.seen.it?.overwritten ?? false}}"   # its WAL no longer has what it has replayed
          needs_wal: "{{outputs.seen.it?.needs_wal ?? 0}}"           # its pages are this far, and its WAL is not
          too_low: "{{outputs.seen.it?.too_low ?? []}}"              # the primary's settings that pause it
          has_archive: "{{outputs.seen.it?.has_archive ?? false}}"
          has_host_list: "{{outputs.seen.it?.has_host_list ?? false}}"
          local_only: "{{outputs.seen.it?.local_only ?? false}}"     # by listen_addresses
          # As a primary
          tablespaces: "{{outputs.seen.it?.tablespaces ?? []}}"
          senders: "{{outputs.seen.it?.senders ?? []}}"              # the names of the standbys that stream
          overtaken_by: "{{outputs.seen.it?.overtaken_by ?? []}}"    # those that have replayed more than it has
          sync_names: "{{outputs.seen.it?.sync_names ?? []}}"
          needed: "{{outputs.seen.it?.needed ?? 0}}"                 # how many of them confirm a commit
          released: "{{outputs.seen.it?.released ?? false}}"         # by postgres/synchronous
          commits_wait: "{{outputs.seen.it?.commits_wait ?? false}}"
          stalled: "{{outputs.seen.it?.stalled ?? false}}"           # they, or a standby's WAL, wait for the disk
          ids_left: "{{outputs.seen.it?.ids_left ?? 2147483647}}"    # until transaction IDs wrap around
          old_holders: "{{outputs.seen.it?.old_holders ?? []}}"      # they keep VACUUM from freeing IDs
          unarchived: '{{outputs.seen.it?.unarchived ?? ""}}'        # the file at which archiving fails
          local_commits: "{{outputs.seen.it?.local_commits ?? false}}"
          read_only: "{{outputs.seen.it?.read_only ?? false}}"
          slots_in_use: "{{outputs.seen.it?.slots_in_use ?? false}}"
          idle_slots: "{{outputs.seen.it?.idle_slots ?? []}}"
          idle_logical: "{{outputs.seen.it?.idle_logical ?? []}}"    # those of them that are logical
          repl_user: '{{outputs.seen.it?.repl_user ?? ""}}'
          addresses: >-
            {{union([vars.pg_address ?? host.address, host.address, host.name], outputs.seen.it?.addresses ?? [])}}
