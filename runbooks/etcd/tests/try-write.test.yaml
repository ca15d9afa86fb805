test: etcd/try-write
inventory:
  "etcd-[1:3]":
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }

world:
  etcd:
    commands:
      "true": {}
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
      state.sh *:
        stdout: >-
          { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "ok",
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a1",
          "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2",
          "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3",
          "urls": ["http://10.0.0.3:2380"], "learner": false }] }
      "*hashkv*": {}
      reach.sh *:
        stdout: >-
          { "open": [], "silent": [], "refused": [], "not_down": [] }
      etcdctl put refloat/try-write *: {}
    facts:
      settings etcd:
        launch: { running: true, supervisor: systemd, service: etcd, user: etcd }
        values: { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380", quota_backend_bytes: "1000" }
  etcd-1:
    facts:
      etcd_log *:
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
      etcd_log *:
        { cluster: c1, member: a2, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members }
  etcd-3:
    facts:
      etcd_log *:
        { cluster: c1, member: a3, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members }

cases:
  - name: one member writes
    expect: { outcome: ok, changed: [ write ], unchanged: [ etcd-2, etcd-3 ] }

  - name: the write fails
    world: { etcd: { commands: { etcdctl put refloat/try-write *: { exit: 1 } } } }
    expect: { outcome: failed, step: write }

  - name: no server can be reached
    world: { all: { unreachable: true } }
    expect: { outcome: refused, message: makes this host unreachable }
