part: nomad/may-restore
description: |
  Reads the snapshot, and refuses unless a restore is the last way and can succeed. The steps `file`, `left` and `keys`
  have what the confirmation tells.
needs:
  parts: [ nomad/look ]
  params: [ snapshot, snapshot_host, discard_data, without_keys ]
  targets: [ awaited, anchor ]

steps:
  - id: local
    title: Read the snapshot on this machine
    hosts: anchor
    when: empty(targets.snapshot_host)
    run_on: controller
    sudo: false
    gather: &read { it: { command: { script: snapshot.sh, args: [ "{{params.snapshot}}" ] }, parse: json, timeout: 30m } }

  - id: remote
    title: Read the snapshot on its host
    hosts: anchor
    when: not empty(targets.snapshot_host)
    run_on: snapshot_host
    gather: *read

  - { id: said, set: { it: "{{targets.anchor.one.outputs.local.it ?? targets.anchor.one.outputs.remote.it}}" } }

  - id: file
    set:
      index: "{{outputs.said.it?.meta?.Index ?? 0}}"
      hours: >-                # its ID ends with the milliseconds since 1970
        {{round((ago("1970-01-01T00:00:00Z") - int(last((outputs.said.it?.meta?.ID ?? "0").split("-"))) / 1000) / 3600)}}
      servers: "{{(outputs.said.it?.meta?.Configuration?.Servers ?? []).map(s => s.Address)}}"
      cluster: '{{outputs.said.it?.cluster ?? ""}}'
      wrappers: '{{[] if "aead" in (outputs.said.it?.providers ?? []) else outputs.said.it?.providers ?? []}}'

  - id: left
    title: Look for keys and earlier copies on the servers
    hosts: awaited
    gather:
      keystore: { command: "ls {{outputs.server.data_dir}}/keystore/*.nks.json 2>/dev/null || true", parse: lines }
      copies:
        command: ls -d "$RAFT_DIR".*-* {{outputs.server.data_dir}}.before-*.tar.gz 2>/dev/null || true
        parse: lines

  - id: whose
    title: Is the cluster that leads that of the snapshot?
    why: Servers that have all lost their data form a new cluster by themselves.
    hosts: leaders
    when: not empty(outputs.file.cluster)
    gather:
      is_new:
        command: grep -rqaF -e {{outputs.file.cluster}} "$RAFT_DIR"
        ok_codes: [ 0, 1 ]
        value: result.exit == 1
        timeout: 10m

  - id: keys
    set:                       # before Nomad 1.9, they are only in the keystore
      lost: >-
        {{outputs.said.it?.keys == "redacted"
        or outputs.said.it?.keys == "absent" and targets.awaited.all(h => empty(h.outputs.left.keystore))}}

  - id: nobody-leads
    title: Does this runbook fit the outage?
    symptom:
      every:                   # a live probe, so `still` can ask again
        hosts: "awaited:!hung"
        when: empty(targets.leaders) or targets.leaders.any(h => h.outputs.whose.is_new != true)
        http: { api: nomad, path: "/v1/status/leader?stale" }
        parse: json
        optional: true
        that: empty(result.body)
      message: >-
        there is a leader, which may have newer data than any snapshot. To take a working cluster back in time, use
        `nomad operator snapshot restore`

  - id: last-way
    title: Is no milder recovery left?
    require:
      - that: empty(targets.silent)
        message: >-
          {{join(targets.silent)}} cannot be reached, and may have newer data. Bring it back, or put an empty server in
          its place
      - that: empty(outputs.raft.causes.unlisted)
        message: "{{join(outputs.raft.causes.unlisted)}} is in Raft and may still run; add it to the inventory"
      - that: params.discard_data or empty(targets.following)
        message: >-
          these servers are another cluster than the snapshot's, and it has a leader. If they have formed it after they
          lost their data, add `-p discard_data=true`
      - that: params.discard_data or empty(union(targets.copies, targets.damaged))
        message: >-
          {{join(union(targets.copies, targets.damaged))}} may have newer data than any snapshot, which nomad/start or
          nomad/quorum-loss may keep: see `refloat diagnose`. To give it up, add `-p discard_data=true`

  - id: usable
    title: Will the snapshot do?
    when: params.snapshot != "/dev/null"
    require:
      - that: outputs.file.index > 0
        message: "{{params.snapshot}} is missing, damaged or no snapshot: check `snapshot` and `snapshot_host`"
      - that: params.without_keys or not outputs.keys.lost
        message: >-
          the snapshot has no root keys, so no variable in it can be read. Take one that was saved without `-redact`; for
          one from before Nomad 1.9, put the files of server/keystore back. To do without, add `-p without_keys=true`
      - that: >-
          not targets.anchor.one.outputs.server.acls or outputs.said.it?.token == "management"
          or (empty(params.token) and not outputs.keys.lost)
        message: >-
          ACLs are on: export a management token that is in the snapshot as NOMAD_TOKEN. If you have none and the
          snapshot has its keys, unset it

  - id: will-elect
    title: Will the empty servers form one cluster?
    require:
      - every: { hosts: awaited, that: 'outputs.reading.obstacle in ["", "crash", "interrupted", "bootstraps"]' }
        message: &mend a server needs a repair first; `refloat diagnose` says which
      - every:
          hosts: awaited
          that: [ empty(outputs.faults.files), empty(outputs.server.expired), not outputs.reading.full ]
        message: *mend
      - that: empty(targets.cut)
        message: "{{join(targets.cut)}} and the other servers do not reach each other; repair the network first"
      - every: { hosts: awaited, that: not empty(outputs.server.own_rpc_address) }
        message: its settings do not give its address; set `nomad_address` in the inventory
      - that: >-
          [targets.awaited.map(h => int(h.outputs.server.expects)).filter(n => n > 0)].all(set => len(unique(set)) == 1
          and set.all(n => n <= len(set) and (n > 1 or len(set) == 1)))
        message: >-
          give all voters the same `bootstrap_expect`, at most their number, and 1 only to a lone server. Otherwise they
          elect no leader, or several
