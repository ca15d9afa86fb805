part: etcd/launch
description: Starts the new cluster on `fresh`, fences all other members, now or as a duty, and lifts NOSPACE.
needs: { parts: [ etcd/new-cluster ], steps: [ choice ] }

steps:
  - id: start
    title: Start the new cluster
    hosts: fresh
    on_failure: continue       # the others must be fenced in any case, and the proof fails
    service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
    undo: none
    why: From now on it may take writes.

  - id: fence
    title: Fence the old members
    why: A majority of them would elect a leader, and take writes as a second cluster.
    hosts: "servers:!fresh:!outsiders"
    reach: later               # a duty until then
    steps:
      - id: wanted
        set: { service: "{{outputs.server.service}}", data_dir: "{{outputs.server.data_dir}}" }
      - include: etcd/settings
      - id: has
        title: Read its disk
        when: outputs.setup.problem == ""
        gather:
          disk:
            etcd_log: { path: "{{outputs.found.data_dir}}", wal: "{{outputs.found.values?.wal_dir}}" }
            value: known(result)
            timeout: 5m
      - id: successor
        title: Does the new cluster work without it?
        require:
          - that: [ outputs.setup.problem == "", empty(outputs.has.disk?.error) ]
            message: >-
              stop etcd on {{host.name}} by hand, and close the duty:
              {{outputs.has.disk?.error ?? outputs.setup.problem}}
          - every:
              hosts: guide
              command: { script: state.sh, args: [ "true" ] }
              parse: json
              timeout: 1m
              that: result.value.works
            within: 1m
            message: >-
              {{targets.guide}} does not serve, so this member may have the best copy: recover the cluster first
      - id: current
        title: Which cluster is that?
        run_on: guide
        gather:
          cluster:
            etcd_log:
              path: "{{targets.guide.one.outputs.server.data_dir}}"
              wal: "{{targets.guide.one.outputs.server.wal_dir}}"
            value: result.cluster
            timeout: 5m
      - id: late
        when: [ host.name in targets.silent, outputs.has.disk?.cluster != outputs.current.cluster ]
        steps:
          - id: was-ours
            title: Was it a member?
            require:
              that: >-
                outputs.has.disk.state != "read"
                or outputs.has.disk.cluster in targets.known.map(h => h.outputs.see.disk.cluster)
                or outputs.has.disk.members.any(m => targets.known.any(h => m.urls[0] in h.outputs.peer.urls))
              message: >-
                {{host.name}} has the data of a cluster that refloat does not know. If it is an old member, stop etcd
                there by hand. Then close the duty
          - id: now
            quorum:
              servers:
                - name: "{{host.name}}"
                  state: stopped
                  log: "{{outputs.has.disk}}"
                - name: "{{targets.guide.one.name}}"   # `successor` has just read through it
                  state: running
                  leader: "{{outputs.current.cluster}}"
              lost: [ "{{host.name}}" ]
              recovered_at: >- # empty members begin anew under the old ID, so a shorter log may have other writes
                {{outputs.choice.kept if outputs.has.disk.mark in targets.best.map(h => h.outputs.see.disk.mark)
                else ""}}
          - include: raft/may-fence
      - id: fence-service      # one that has joined the new cluster since is left alone
        when: &old outputs.has.disk?.cluster != outputs.current.cluster
        service: { name: "{{outputs.found.launch?.service}}", state: stopped, enabled: false, kill_after: 15s }
        undo: none
      - id: fence-data
        title: Move its data aside, and leave a file in its place, with which etcd cannot start
        when: *old
        env: { DATA: "{{outputs.found.data_dir}}", WAL: "{{outputs.found.values?.wal_dir}}" }
        run:
          idempotent: true
          command: |
            for folder in "$DATA/member" ${WAL:+"$WAL"}; do
              [ ! -d "$folder" ] || mv "$folder" "$folder.fenced-$RUN"
              [ ! -d "$folder.fenced-$RUN" ] || sync -f "$folder.fenced-$RUN"
            done
            [ ! -d "$DATA" ] || [ -f "$DATA/member" ] || (set -C && : >"$DATA/member")
            [ ! -d "$DATA" ] || sync -f "$DATA"
        undo: none

  - id: tidy
    title: Delete the copies of the snapshot
    hosts: fresh
    run: { command: 'rm -f "$DATA/snapshot-$RUN.db"', idempotent: true }
    undo: none

  - id: opens
    title: Does the new cluster serve?
    hosts: guide
    wait:
      within: "{{params.patience}}"
      every: 2s
      until: { command: etcdctl get refloat/canary, timeout: 30s, message: "no leader: `refloat diagnose` says why" }

  - id: inherited
    title: Has it inherited an alarm?
    hosts: guide
    gather: { live: { command: { script: state.sh, args: [ "true" ] }, parse: json, timeout: 1m } }

  - id: make-room
    when: >-
      targets.guide.any(h => "CORRUPT" not in h.outputs.inherited.live.alarms
      and ("NOSPACE" in h.outputs.inherited.live.alarms
      or (h.outputs.server.quota > 0 and h.outputs.inherited.live.db_size >= h.outputs.server.quota)))
    steps: [ { include: etcd/free-space } ]
