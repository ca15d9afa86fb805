test: etcd/start-members
inventory:
  "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" }

world:
  etcd:
    commands:
      server.sh *: &runs
        stdout: >-
          { "problem": null, "listens": "http://0.0.0.0:2380", "wal_dir": null, "running": true, "service": "etcd",
          "data_dir": "/data", "quota": 1000, "advertised": "http://here" }
      state.sh *: &works
        stdout: >-
          { "works": true, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a1", "name": "etcd-1",
          "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
          ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
          ["http://10.0.0.3:2380"], "learner": false }] }
      reach.sh *: &clear
        stdout: >-
          { "open": [], "silent": [], "not_down": [] }
      etcdctl get refloat/canary: {}
      etcdctl put *: {}
      etcdctl get refloat/canary/*: { stdout: "{{run.id}}" }
      etcdctl member list -w json:
        stdout: >-
          { "members": [{ "peerURLs": ["http://10.0.0.1:2380"] }, { "peerURLs": ["http://10.0.0.2:2380"] },
          { "peerURLs": ["http://10.0.0.3:2380"] }] }
    services: { etcd: running }
    files: { /data/member/snap/db: old }
  etcd-1:
    commands:
      disk.sh *: &disk-1
        stdout: >-
          { "state": "ok", "why": null, "cluster": "c1", "member": "a1", "term": 2, "index": 20, "commit": 19,
          "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100, "db":
          true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"],
          "learner": false }, { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
          { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }
  etcd-2:
    commands:
      disk.sh *: &disk-2
        stdout: >-
          { "state": "ok", "why": null, "cluster": "c1", "member": "a2", "term": 2, "index": 20, "commit": 19,
          "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100, "db":
          true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"],
          "learner": false }, { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
          { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }
  etcd-3:
    commands:
      server.sh *: &stopped
        stdout: >-
          { "problem": null, "listens": "http://0.0.0.0:2380", "wal_dir": null, "running": false, "service": "etcd",
          "data_dir": "/data", "quota": 1000, "advertised": "http://here" }
      state.sh *: &idle
        stdout: >-
          { "works": false, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
      disk.sh *: &disk-3
        stdout: >-
          { "state": "ok", "why": null, "cluster": "c1", "member": "a3", "term": 2, "index": 20, "commit": 19,
          "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100, "db":
          true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"],
          "learner": false }, { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
          { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    services: { etcd: stopped }

cases:
  - name: a stopped member is started
    expect: { outcome: ok, changed: [ start ], skipped: [ stop-broken ] }

  - name: an empty member is kept out of the election
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2:
        commands:
          disk.sh *: &blank
            stdout: >-
              { "state": "blank", "why": null, "cluster": null, "member": null, "term": null, "index": null, "free":
              1000000000, "db": false, "members": [] }
    expect: { outcome: ok, changed: [ stop-broken, start ] }

  - name: nothing answers at the address in its settings
    world:
      etcd-3:
        commands:
          server.sh *: &moved
            stdout: >-
              { "problem": null, "listens": "http://0.0.0.0:2380", "wal_dir": null, "running": true, "service":
              "etcd", "data_dir": "/data", "quota": 1000, "advertised": "http://here", "peer_url":
              "http://10.0.1.3:2380", "addresses": ["10.0.1.3"] }
          state.sh *: *works
          "*getent ahosts*": {}
    expect: { outcome: refused, step: safe, message: initial-advertise-peer-urls, changed: [] }

  - name: nothing is stopped
    world:
      etcd-3: { commands: { server.sh *: *runs, state.sh *: *works } }
    expect: { outcome: refused, step: away, message: no member that could serve, changed: [] }

  - name: it is ahead of the leader
    world:
      etcd-3:
        commands:
          disk.sh *: &ahead-3
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c1", "member": "a3", "term": 2, "index": 90, "commit": 90,
              "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100,
              "db": true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls":
              ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, changed: [] }

  - name: a member is of another cluster
    world:
      etcd-2:
        commands:
          state.sh *: *idle
          disk.sh *: &foreign-2
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c0", "member": "a2", "term": 2, "index": 9, "commit": 19,
              "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100,
              "db": true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls":
              ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: safe, message: different histories, changed: [] }

  - name: too few have their data
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-1: { commands: { disk.sh *: *blank } }
      etcd-2: { unreachable: true }
    expect: { outcome: refused, step: safe, message: etcd/quorum-loss-restore, changed: [] }

  - name: it does not come up
    world:
      etcd-3:
        commands: { etcdctl get refloat/canary: { exit: 1 } }
    expect: { outcome: failed, step: answers }
