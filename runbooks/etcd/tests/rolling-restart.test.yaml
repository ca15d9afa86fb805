test: etcd/rolling-restart
inventory:
  "etcd-[1:3]":
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }

world:
  etcd:
    services: { etcd: running }
    ports: { 2380: open }
    commands:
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
      etcdctl get refloat/canary: {}
      etcdctl put *: {}
      etcdctl del *: {}
      etcdctl get refloat/canary/*: { stdout: "{{run.id}}" }
      etcdctl member list -w json:
        stdout: >-
          { "members": [{ "peerURLs": ["http://10.0.0.1:2380"] }, { "peerURLs": ["http://10.0.0.2:2380"] },
          { "peerURLs": ["http://10.0.0.3:2380"] }] }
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
  - name: all three restart
    expect: { outcome: ok, changed: [ stop, start, write ] }

  - name: the others wait for a unit that stays unready
    world: { etcd-2: { after: { start: { services: { etcd: stopped } } } } }
    expect: { outcome: failed, step: is-ready, unchanged: [ etcd-1, etcd-3 ] }

  - name: the leader waits for a member that does not come back
    world: { etcd-2: { after: { start: { commands: { etcdctl get refloat/canary: { exit: 1 } } } } } }
    expect: { outcome: failed, step: is-back, unchanged: [ etcd-1, etcd-3 ] }

  - name: the named server cannot be reached
    params: { only: etcd-3 }
    world: { etcd-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster, message: makes this host unreachable, changed: [] }

  - name: the quorum needs it
    params: { only: etcd-2 }
    world: { etcd-3: { unreachable: true } }
    expect: { outcome: refused, step: cluster-safe, message: no majority, changed: [] }
