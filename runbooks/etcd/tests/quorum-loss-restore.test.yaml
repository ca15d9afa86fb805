test: etcd/quorum-loss-restore
inventory:
  "etcd-[1:3]":
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }
answers: { agree: main }

world:
  etcd:
    commands:
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
      state.sh *: &idle
        stdout: >-
          { "answers": false, "works": false, "leader": "", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "",
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
      "*hashkv*": {}
      "*.undone-*": {}
      reach.sh *: &clear
        stdout: >-
          { "open": [], "silent": [], "refused": [], "not_down": [] }
      "*snapshot restore --help*": { stdout: --bump-revision --data-dir }
      "* restore '--name=*": { files: { "/data/member.new-{{run.id}}/snap/db": new } }
      rm *: {}
      etcdctl get refloat/canary: {}
      "*snapshot status*": { stdout: '{ "revision": 50 }' }
      etcdctl get refloat/canary -w json: { stdout: '{ "header": { "revision": 1000000053 } }' }
      etcdctl put *: {}
      etcdctl del *: {}
      etcdctl get refloat/canary/*: { stdout: "{{run.id}}" }
      etcdctl member list -w json:
        stdout: >-
          { "members": [{ "peerURLs": ["http://10.0.0.1:2380"] }, { "peerURLs": ["http://10.0.0.2:2380"] },
          { "peerURLs": ["http://10.0.0.3:2380"] }] }
      "* clone /*": {}
      "* replay /*": { files: { "/data/salvage-{{run.id}}/snapshot.db": snapshot } }
      "* take /*": { files: { "/data/snapshot-{{run.id}}.db": snapshot } }
      for folder in *: {}
    facts:
      settings etcd: &runs
        launch: &up { running: true, supervisor: systemd, service: etcd, user: etcd }
        values: &values { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380", quota_backend_bytes: "1000" }
    services: { etcd: running }
    files: { /data/member/snap/db: old }
    disks: { /var/tmp: 50 }
    after:
      start:
        commands:
          state.sh *: &works
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a1",
              "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2",
              "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3",
              "urls": ["http://10.0.0.3:2380"], "learner": false }] }
  etcd-1:
    facts:
      etcd_log *: &disk-1
        cluster: c1
        member: a1
        term: 2
        index: 20
        commit: 18
        mark_at: 5
        mark: m
        takeover: &takeover { file: 0.wal, offset: 8, base64: AAAA }
        members: &members
          - { id: a1, name: etcd-1, urls: [ "http://10.0.0.1:2380" ], learner: false }
          - { id: a2, name: etcd-2, urls: [ "http://10.0.0.2:2380" ], learner: false }
          - { id: a3, name: etcd-3, urls: [ "http://10.0.0.3:2380" ], learner: false }
  etcd-2:
    facts:
      etcd_log *: &blank {}
  etcd-3:
    facts:
      etcd_log *: &disk-3
        { cluster: c1, member: a3, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members,
          takeover: *takeover }
    unreachable: true

cases:
  - name: the last copy becomes a cluster, and the silent member gets a duty
    expect:
      outcome: ok
      duties: [ etcd-3/fence ]
      outputs: { source: etcd-1, members: [ etcd-1, etcd-2 ] }
      commands: { etcd-1: [ "* replay /data/* 0.wal 8 AAAA" ] }
      files:
        etcd-1: { /data/member/snap/db: new, "/data/member.before-{{run.id}}/snap/db": old }
        etcd-2: { /data/member/snap/db: new }

  - name: a later term counts more than a longer log, also on a member that is left out
    params: { lost: etcd-2 }
    world:
      etcd-2:
        facts:
          settings etcd: &stopped
            launch: &down { running: false, supervisor: systemd, service: etcd, user: etcd }
            values: *values
          etcd_log *: &later-2
            { cluster: c1, member: a2, term: 3, index: 19, commit: 19, mark_at: 5, mark: m, members: *members,
              takeover: *takeover }
        after:
          unpack:
            facts:
              etcd_log *: &foreign-2
                { cluster: c0, member: a2, term: 2, index: 9, commit: 19, mark_at: 5, mark: m, members: *members,
                  takeover: *takeover }
    expect: { outcome: ok, outputs: { source: etcd-2, members: [ etcd-1 ] }, changed: [ fence/fence-data ] }

  - name: a later term has outgrown what the other member has committed
    params: { lost: etcd-2 }
    world:
      etcd-2:
        facts:
          settings etcd: *stopped
          etcd_log *: { <<: *later-2, index: 30, commit: 30, terms: [ { term: 3, index: 18 } ] }
    expect: { outcome: refused, step: cluster-safe, message: etcd-1 may have writes that etcd-2 lacks }

  - name: a healthy cluster is ready, with nothing to recover
    mode: check
    world:
      etcd: { commands: { state.sh *: *works } }
      etcd-2:
        facts:
          etcd_log *: &disk-2
            { cluster: c1, member: a2, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members,
              takeover: *takeover }
      etcd-3:
        unreachable: false
    expect: { outcome: ok, absent: [ lost-quorum ] }

  - name: a member has a leader
    world:
      etcd-1: { commands: { state.sh *: *works } }
    expect: { outcome: refused, step: lost-quorum, message: a member has a leader, changed: [] }

  - name: a stopped member would bring the quorum back
    world:
      etcd-2:
        facts:
          settings etcd: *stopped
          etcd_log *: *disk-2
    expect: { outcome: refused, step: cluster-safe, message: etcd/start-members, changed: [] }

  - name: nobody has data
    world:
      etcd-1:
        facts:
          etcd_log *: &ruined { damage: its WAL cannot be read, db: false }
    expect: { outcome: refused, step: cluster-safe, message: etcd/backup-restore, changed: [] }

  - name: a database without its WAL may be newer
    world:
      etcd-2:
        facts:
          etcd_log *: &no-wal { damage: its WAL cannot be read, db: true }
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true, changed: [] }

  - name: unless it is given up
    params: { discard_data: true }
    world:
      etcd-2: { facts: { etcd_log *: *no-wal } }
    expect: { outcome: ok }

  - name: a member is of another cluster
    world:
      etcd-2: { facts: { etcd_log *: *foreign-2 } }
    expect: { outcome: refused, step: cluster-safe, message: discard_data=true, changed: [] }

  - name: a kubelet is in charge
    world:
      etcd-2:
        commands:
          tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=/etc/kubernetes/manifests/etcd.yaml" }
    expect: { outcome: refused, step: cluster-safe, message: static pod, changed: [] }

  - name: the password is missing
    world:
      etcd-1:
        commands:
          state.sh *: &locked
            stdout: >-
              { "answers": false, "works": false, "leader": "", "denied": true, "barred": false, "closed": false,
              "frozen": false, "serves": "",
              "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
    expect: { outcome: refused, step: cluster-safe, message: ETCDCTL_PASSWORD, changed: [] }

  - name: a database with users needs it too, though no leader can check it
    world:
      etcd-1:
        facts:
          etcd_log *: { cluster: c1, member: a1, term: 2, index: 20, members: *members, auth: true }
    expect: { outcome: refused, step: cluster-safe, message: ETCDCTL_PASSWORD, changed: [] }

  - name: a certificate is refused
    world:
      etcd-1:
        commands:
          state.sh *: &barred
            stdout: >-
              { "answers": false, "works": false, "leader": "", "denied": false, "barred": true, "closed": false,
              "frozen": false, "serves": "",
              "why": "x509: unknown authority", "revision": 50, "db_size": 100, "alarms": [],
              "members": [] }
    expect: { outcome: refused, step: cluster-safe, message: x509, changed: [] }

  - name: the hosts do not reach each other
    world:
      etcd-1:
        commands:
          reach.sh *: &cut-2
            stdout: >-
              { "open": [], "silent": ["10.0.0.2:2380"], "refused": [], "not_down": [] }
    expect: { outcome: refused, step: cluster-safe, message: repair the network, changed: [] }

  - name: a lost member runs, and nobody can log in
    world:
      etcd-3:
        unreachable: false
        ports: { 22: refused, 2380: open }
    expect: { outcome: refused, step: gone-is-down, message: repair SSH, changed: [] }

  - name: there is no room
    world:
      etcd-1: { facts: { volume *: { free_bytes: 0 } } }
    expect: { outcome: refused, step: cluster-safe, message: free some space, changed: [] }

  - name: the operator does not agree
    answers: { agree: "no" }
    expect: { outcome: refused, step: agree, changed: [] }

  - name: the quorum comes back while the operator reads
    world:
      etcd-1:
        after: { agree: { commands: { state.sh *: *works } } }
    expect: { outcome: refused, message: a member has a leader, changed: [] }

  - name: the data is gone after it was compared
    world:
      etcd-1:
        after:
          clone: { facts: { etcd_log *: *blank } }
    expect:
      outcome: failed
      step: still-newest
      undone: [ stop ]
      files: { etcd-1: { /data/member/snap/db: old } }

  - name: an undo does not start a member that was stopped
    params: { lost: [ etcd-2, etcd-3 ] }
    world:
      "etcd-[2:3]": { unreachable: true }
      etcd-1:
        services: { etcd: stopped }
        facts: { settings etcd: *stopped }
        commands: { "* replay /*": { exit: 1 } }
    expect: { outcome: failed, step: replay, skipped: [ stop ], undone: [ hold ] }

  - name: one host cannot take the new data, and all is put back
    world:
      etcd-2:
        refuses: place
    expect:
      outcome: failed
      step: place
      undone: [ aside, stop ]
      files: { etcd-1: { /data/member/snap/db: old } }

  - name: the new cluster takes no write
    world:
      etcd-1:
        commands: { etcdctl put *: { exit: 1 } }
    expect: { outcome: failed, step: write, duties: [ etcd-3/fence ] }

  - name: a log that cannot be read is not given up
    params: { discard_data: true }
    world:
      etcd-2: { facts: { etcd_log *: &unread { error: input/output error } } }
    expect: { outcome: refused, step: cluster-safe, message: input/output error, changed: [] }

  - name: the copy of the newest log cannot be read
    world:
      etcd-1:
        after: { clone: { facts: { etcd_log *: *unread } } }
    expect: { outcome: failed, step: all-read, message: input/output error, undone: [ stop ] }

  - name: a host has etcdctl 3.6, and no etcdutl
    world:
      etcd-2:
        commands: { "*snapshot restore --help*": { stdout: "snapshot - Manages etcd node snapshots" } }
    expect: { outcome: refused, step: cluster-safe, message: "on etcd-2: install `etcdutl`", changed: [] }

  - name: a later term that lacks committed entries is another history
    params: { lost: etcd-2 }
    world:
      etcd-2:
        facts:
          etcd_log *: { cluster: c1, member: a2, term: 3, index: 12, commit: 11, members: *members }
    expect: { outcome: refused, step: cluster-safe, message: etcd-1 may have writes, changed: [] }

  - name: the alarm NOSPACE is lifted in the new cluster
    world:
      etcd:
        commands:
          "*compact --physical*": {}
          "*defrag": {}
          etcdctl endpoint status -w json: { stdout: '[{ "Status": { "dbSize": 100 } }]' }
          etcdctl alarm disarm: {}
        after:
          tidy:
            commands:
              state.sh *: { stdout: '{ "works": true, "db_size": 100, "alarms": ["NOSPACE"] }' }
    expect: { outcome: ok, changed: [ compact, defragment, disarm ] }

  - name: a host of another cluster is neither taken in nor fenced
    inventory:
      etcd-4: { groups: [etcd], address: 10.0.0.4, vars: { etcd_name: etcd-4, peer_url: "http://10.0.0.4:2380" } }
    world:
      etcd-4:
        facts:
          etcd_log *:
            cluster: c2
            member: b1
            term: 9
            index: 900
            members:
              - { id: b1, name: etcd-4, urls: [ "http://10.0.0.4:2380" ], learner: false }
              - { id: b2, name: etcd-5, urls: [ "http://10.0.0.5:2380" ], learner: false }
    expect: { outcome: ok, outputs: { source: etcd-1, members: [ etcd-1, etcd-2 ] }, unchanged: [ etcd-4 ] }

  - name: the new cluster lacks the revision of the snapshot
    world: { etcd: { commands: { etcdctl get refloat/canary -w json: { stdout: '{ "header": { "revision": 53 } }' } } } }
    expect: { outcome: failed, step: has-snapshot }

  - name: the newest copy is replaced by a longer one of another cluster
    world: { etcd-1: { after: { agree: { facts: { etcd_log *: { <<: *disk-1, cluster: c2, term: 3, index: 90 } } } } } }
    expect: { outcome: failed, step: still-newest }

  - name: it is replaced by a shorter one of a later term
    world: { etcd-1: { after: { agree: { facts: { etcd_log *: { <<: *disk-1, term: 3, index: 9 } } } } } }
    expect: { outcome: failed, step: still-newest }
