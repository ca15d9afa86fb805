test: etcd/start-members
inventory:
  "etcd-[1:3]": &member
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }

world:
  etcd:
    commands:
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
      state.sh *: &works
        stdout: >-
          { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "ok",
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a1",
          "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2",
          "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3",
          "urls": ["http://10.0.0.3:2380"], "learner": false }] }
      "*hashkv*": {}
      reach.sh *: &clear
        stdout: >-
          { "open": [], "silent": [], "refused": [], "not_down": [] }
      etcdctl get refloat/canary: {}
      etcdctl put *: {}
      etcdctl del *: {}
      etcdctl get refloat/canary/*: { stdout: "{{run.id}}" }
      etcdctl member list -w json:
        stdout: >-
          { "members": [{ "peerURLs": ["http://10.0.0.1:2380"] }, { "peerURLs": ["http://10.0.0.2:2380"] },
          { "peerURLs": ["http://10.0.0.3:2380"] }] }
    facts:
      settings etcd: &runs
        launch: &up { running: true, supervisor: systemd, service: etcd, user: etcd }
        values: &values { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380", quota_backend_bytes: "1000" }
    services: { etcd: running }
    files: { /data/member/snap/db: old }
  etcd-1:
    facts:
      etcd_log *: &disk-1
        cluster: c1
        member: a1
        term: 2
        index: 20
        commit: 19
        mark_at: 5
        mark: m
        members: &members
          - { id: a1, name: etcd-1, urls: [ "http://10.0.0.1:2380" ], learner: false }
          - { id: a2, name: etcd-2, urls: [ "http://10.0.0.2:2380" ], learner: false }
          - { id: a3, name: etcd-3, urls: [ "http://10.0.0.3:2380" ], learner: false }
  etcd-2:
    facts:
      etcd_log *: &disk-2
        { cluster: c1, member: a2, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members }
  etcd-3:
    commands:
      state.sh *: &idle
        stdout: >-
          { "answers": false, "works": false, "leader": "", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "",
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
    facts:
      settings etcd: &stopped
        launch: &down { running: false, supervisor: systemd, service: etcd, user: etcd }
        values: *values
      etcd_log *: &disk-3
        { cluster: c1, member: a3, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members }
    services: { etcd: stopped }

cases:
  - name: a stopped member is started
    expect: { outcome: ok, changed: [ start ], skipped: [ stop-broken ] }

  - name: an empty member is kept out of the election
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2:
        facts:
          etcd_log *: &blank {}
    expect: { outcome: ok, changed: [ stop-broken, start ] }

  - name: nothing answers at the address in its settings
    inventory: &third          # only its settings have the URL of etcd-3
      "etcd-[1:3]": null
      "etcd-[1:2]": *member
      etcd-3: { groups: [etcd], address: 10.0.0.3 }
    world:
      etcd-3:
        commands:
          state.sh *: *works
          "*getent ahosts*": {}
        facts:
          settings etcd: &moved
            launch: *up
            values:
              data_dir: /data
              listen_peer_urls: http://0.0.0.0:2380
              initial_advertise_peer_urls: http://10.0.1.3:2380
            addresses: [ { interface: eth0, ip: 10.0.1.3 } ]
    expect: { outcome: refused, step: cluster-safe, message: initial-advertise-peer-urls, changed: [] }

  - name: the majority needs a member that has moved and lacks the snapshot
    inventory: *third
    world:
      etcd-1:
        commands: { state.sh *: *idle }
        facts:
          settings etcd: *stopped
          etcd_log *: { cluster: c1, member: a1, term: 2, index: 42, snapshot: 40, members: *members }
        services: { etcd: stopped }
      etcd-2: { unreachable: true }
      etcd-3: { commands: { "*getent ahosts*": {} }, facts: { settings etcd: *moved } }
    expect: { outcome: refused, step: cluster-safe, message: etcd/quorum-loss-restore, changed: [] }

  - name: nothing is stopped
    world:
      etcd-3:
        commands:
          state.sh *: *works
        facts:
          settings etcd: *runs
    expect: { outcome: refused, step: away, message: no member that could serve, changed: [] }

  - name: it is ahead of the leader
    world:
      etcd-3:
        facts:
          etcd_log *: &ahead-3
            { cluster: c1, member: a3, term: 2, index: 90, commit: 90, mark_at: 5, mark: m, members: *members }
    expect: { outcome: refused, changed: [] }

  - name: a member is of another cluster
    world:
      etcd-2:
        commands:
          state.sh *: *idle
        facts:
          etcd_log *: &foreign-2
            { cluster: c0, member: a2, term: 2, index: 9, commit: 19, mark_at: 5, mark: m, members: *members }
    expect: { outcome: refused, step: cluster-safe, message: different histories, changed: [] }

  - name: too few have their data
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-1: { facts: { etcd_log *: *blank } }
      etcd-2: { unreachable: true }
    expect: { outcome: refused, step: cluster-safe, message: etcd/quorum-loss-restore, changed: [] }

  - name: it does not come up
    world:
      etcd-3:
        commands: { etcdctl get refloat/canary: { exit: 1 } }
    expect: { outcome: failed, step: answers }

  - name: two older copies cannot outvote the newest
    world:
      etcd:
        commands: { state.sh *: *idle, "*cp -a *": &copies { files: { "/data/member.before-{{run.id}}/snap/db": old } } }
        facts: { settings etcd: *stopped }
        services: { etcd: stopped }
      etcd-3:
        facts:
          etcd_log *: { cluster: c1, member: a3, term: 3, index: 90, commit: 90, members: *members }
    expect: { outcome: ok, changed: [ back-up, start, start-later ], skipped: [ accept-loss ] }

  - name: a member that runs is backed up before a later term overrules it
    world:
      etcd-1:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": false, "leader": "", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "", "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
          "*cp -a *": *copies
      etcd-2:
        commands: { state.sh *: *idle }
        facts:
          settings etcd: *stopped
          etcd_log *: { cluster: c1, member: a2, term: 3, index: 90, commit: 90, members: *members }
        services: { etcd: stopped }
      etcd-3:
        facts:
          etcd_log *: { cluster: c1, member: a3, term: 3, index: 90, commit: 90, members: *members }
    expect: { outcome: ok, files: { etcd-1: { "/data/member.before-{{run.id}}/snap/db": old } } }

  - name: an unreachable member may have the last writes, and the person says no
    answers: { accept-silent: "no" }
    world:
      etcd-1: { unreachable: true }
      etcd-2:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped }
        services: { etcd: stopped }
    expect: { outcome: refused, step: accept-silent, changed: [] }

  - name: a copy that cannot be read starts only after a question
    answers: { accept-loss: "no" }
    world:
      etcd-3: { facts: { etcd_log *: &unread { error: its format is not known } } }
    expect: { outcome: refused, step: accept-loss, changed: [] }

  - name: such a copy on a working member keeps no other from starting
    world:
      etcd-2: { facts: { etcd_log *: *unread } }
    expect: { outcome: ok, changed: [ start ] }

  - name: a start tells whether an older error is mended
    world:
      etcd-3:
        commands: &unchanged { unchanged.sh *: { stdout: "90" } }
        facts: { last_exit etcd: { failed: true, reason: bad flag, age_seconds: 60 } }
    expect: { outcome: ok, changed: [ start ] }

  - name: it has just crashed
    world:
      etcd-3: { commands: *unchanged, facts: { last_exit etcd: { failed: true, reason: bad flag, age_seconds: 2 } } }
    expect: { outcome: refused, step: cluster-safe, message: repaired first, changed: [] }

  - name: root owns its files
    world:
      etcd-3: { facts: { volume *: { denied: /data/member/snap } } }
    expect: { outcome: refused, step: cluster-safe, message: repaired first, changed: [] }

  - name: a healthy cluster is ready, with nothing to recover
    mode: check
    world:
      etcd-3: { commands: { state.sh *: *works }, facts: { settings etcd: *runs } }
    expect: { outcome: ok, absent: [ away ] }

  - name: a member that was started counts other revisions
    world:
      etcd-3:
        commands: { "etcdctl get refloat/canary/etcd-1 -w fields*": { stdout: '"ModRevision" : 7' } }
    expect: { outcome: failed, step: together, message: different data }

  - name: an old member that waits for its fence is no hindrance
    inventory: { "etcd-[1:3]": null, "etcd-[1:4]": *member }
    world:
      etcd-4:
        commands: { state.sh *: *idle }
        facts:
          etcd_log *:
            cluster: c0
            member: b4
            term: 2
            index: 9
            members:
              - { id: b1, name: etcd-1, urls: [ "http://10.0.0.1:2380" ], learner: false }
              - { id: b4, name: etcd-4, urls: [ "http://10.0.0.4:2380" ], learner: false }
    expect: { outcome: ok, changed: [ start ], unchanged: [ etcd-4 ] }

  - name: a log shrinks before the start
    world: { etcd-3: { after: { follow: { facts: { etcd_log *: { cluster: c1, term: 2, index: 9 } } } } } }
    expect: { outcome: refused, step: not-shrunk, changed: [] }
