test: etcd/nospace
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
      state.sh *: &nospace
        stdout: >-
          { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "ok",
          "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE"], "members": [{ "id": "a1",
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
      "*compact --physical*": {}
      "*defrag": {}
      etcdctl endpoint status -w json: { stdout: '[{ "Status": { "dbSize": 100 } }]' }
      etcdctl alarm disarm: {}
    facts:
      settings etcd: &runs
        launch: &up { running: true, supervisor: systemd, service: etcd, user: etcd }
        values: &values { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380", quota_backend_bytes: "1000" }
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
    facts:
      etcd_log *: &disk-3
        { cluster: c1, member: a3, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members }

cases:
  - name: the space comes back, and the alarm is lifted
    expect: { outcome: ok, changed: [ compact, defragment, disarm ] }

  - name: there is no alarm
    world:
      etcd:
        commands:
          state.sh *: &works
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a1",
              "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2",
              "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3",
              "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: no-space, message: reached its quota, changed: [] }

  - name: another alarm would be lifted too
    world:
      etcd:
        commands:
          state.sh *: &alarms
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE", "CORRUPT"],
              "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, {
              "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3",
              "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: cluster-safe, message: CORRUPT, changed: [] }

  - name: a disk has no room for a second database
    world:
      etcd-2: { facts: { volume *: { free_bytes: 0 } } }
    expect: { outcome: refused, step: cluster-safe, message: free some space, changed: [] }

  - name: current values fill the quota
    world:
      etcd-2:
        commands: { etcdctl endpoint status -w json: { stdout: '[{ "Status": { "dbSize": 1000 } }]' } }
    expect: { outcome: failed, message: the current values fill the quota }

  - name: a learner is defragmented while it is stopped
    world:
      etcd:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok", "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE"],
              "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false },
              { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
              { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": true }] }
      etcd-3:
        services: { etcd: running }
        commands: { "*defrag": { exit: 1 }, "*defrag --data-dir*": {} }
    expect: { outcome: ok, changed: [ pause, pack, resume, disarm ] }
