test: etcd/delete-copies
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
      "*getent ahosts*": {}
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

params: { delete: [ 01mbd1ayd3a1sv1tmjs5xte9mx ] }
answers: { agree: delete }

cases:
  - name: the copy of that run is deleted
    world:
      etcd-1: &kept
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx\nbare" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: ok, changed: [ delete ], unchanged: [ etcd-2 ] }

  - name: a copy that cannot be compared needs its own answer
    answers: { agree-to-lose: delete }
    world:
      etcd-1: &unknown
        files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx/data: x }
        commands:
          copies.sh *: { stdout: "copy 1 4 /old.before-01mbd1ayd3a1sv1tmjs5xte9mx" }
          find *: { files: { /old.before-01mbd1ayd3a1sv1tmjs5xte9mx: null } }
    expect: { outcome: refused, step: agree-to-lose, unchanged: [ etcd-1 ] }

  - name: that answer deletes it
    answers: { agree-to-lose: discard }
    world: { etcd-1: *unknown }
    expect: { outcome: ok, changed: [ delete ] }

  - name: a cluster in trouble keeps its copies
    world: { etcd-1: *kept, etcd-2: { unreachable: true } }
    expect: { outcome: refused, step: may-delete, message: not healthy }

  - name: only a kept copy is deleted
    params: { delete: [ "etcd-1:/etc" ] }
    world: { etcd-1: *kept }
    expect: { outcome: refused, step: may-delete, message: no kept copy }
