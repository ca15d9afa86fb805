part: etcd/fence
description: Fences the members of `known` and `silent` that are not of the new cluster `fresh`, now or as a duty.
steps:
  - id: fence
    title: Fence the old members
    why: A majority of the old members would elect a leader, and take writes as a second cluster.
    hosts: "known:silent:!fresh"
    reach: later               # a duty until then
    steps:
      - id: successor
        title: Does the new cluster work without it?
        require:
          every:
            command: { script: state.sh, args: [ "true" ] }
            parse: json
            timeout: 1m
            hosts: guide
            that: result.value.works
          within: 1m
          message: "{{targets.guide}} does not serve, so this member may have the best copy: recover the cluster first"
      - id: now
        inspect: { again: cluster, servers: guide, require: fence, as: back }
      - id: late
        when: [ host.name in targets.silent, not empty(outputs.now.fence.loses) ]
        steps:
          - id: has-written
            note: "{{host.name}} has, or may have, writes that the recovered cluster lacks."
          - id: accept-fence
            title: Confirm a fence that loses writes
            confirm: { loses: outputs.now.fence.loses, message: The fence moves that data aside. Clients lose it. }
      - id: beside
        when: [ host.name in targets.silent, outputs.now.plan.due ]
        gather: { has_patroni: { process: patroni, optional: true, value: not empty(result.pids) } }
      - id: patroni
        when: outputs.beside.has_patroni ?? false
        steps:
          - id: old-side       # only a primary has a WAL writer
            gather: &role
              leads:
                command: systemctl status --full --lines 0 patroni || true
                value: result.value.matches("walwriter")
          - id: new-side
            hosts: fresh
            reach: best-effort
            gather: *role
          - id: second-primary
            when: [ outputs.old-side.leads, targets.fresh.any(h => h.outputs.new-side.leads ?? false) ]
            steps:
              - id: found
                note: Patroni runs a second primary of PostgreSQL on {{host.name}}.
              - id: accept
                title: Confirm the end of a second primary
                confirm:
                  loses: targets.silent
                  message: The fence kills that primary, and leaves its data in place. Clients lose its own commits.
              - id: kill
                title: Kill Patroni and its PostgreSQL
                why: >-
                  Without its etcd, it would take the lock from the primary of the new cluster. After a clean stop, the
                  old cluster would promote a standby.
                run: { command: systemctl kill --signal KILL patroni; systemctl stop patroni, idempotent: true }
                undo: none
      - id: fence-service
        title: Stop and disable etcd
        when: outputs.now.plan.due   # not if it has joined the new cluster since
        service: &stopped { name: "{{outputs.back.service}}", state: stopped, enabled: false, kill_after: 15s }
        undo: none
      - id: fence-data
        title: Move its data aside, and leave a file in its place, with which etcd cannot start
        when: outputs.now.plan.due
        env: { DATA: "{{outputs.back.data_dir}}", WAL: "{{outputs.back.wal_dir}}" }
        run:
          idempotent: true
          command: |
            for folder in "$DATA/member" ${WAL:+"$WAL"}; do
              [ ! -d "$folder" ] || mv "$folder" "$folder.fenced-$RUN"
              [ ! -d "$folder.fenced-$RUN" ] || { sync -f "$folder.fenced-$RUN" && echo "$folder.fenced-$RUN"; }
            done
            [ ! -d "$DATA" ] || [ -f "$DATA/member" ] || (set -C && : >"$DATA/member")
            [ ! -d "$DATA" ] || sync -f "$DATA"
        undo: none
      - id: fence-holds
        title: Stop etcd if something has started it meanwhile
        why: Puppet may have done that. It would go on with its open files, as a second cluster.
        when: outputs.now.plan.due
        service: *stopped
        undo: none
