test: etcd/nospace
inventory:
  "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" }
answers: { agree: main }

world:
  etcd:
    commands:
      server.sh *: &runs
        stdout: >-
          { "problem": null, "listens": "http://0.0.0.0:2380", "wal_dir": null, "running": true, "service": "etcd",
          "data_dir": "/data", "quota": 1000, "advertised": "http://here" }
      state.sh *: &nospace
        stdout: >-
          { "works": true, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
          "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE"], "members": [{ "id": "a1", "name":
          "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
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
      "*compact --physical*": {}
      "*defrag": {}
      etcdctl endpoint status -w json: { stdout: '[{ "Status": { "dbSize": 100 } }]' }
      etcdctl alarm disarm: {}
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
      disk.sh *: &disk-3
        stdout: >-
          { "state": "ok", "why": null, "cluster": "c1", "member": "a3", "term": 2, "index": 20, "commit": 19,
          "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100, "db":
          true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"],
          "learner": false }, { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
          { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }

cases:
  - name: the space comes back, and the alarm is lifted
    expect: { outcome: ok, changed: [ compact, defragment, disarm ] }

  - name: there is no alarm
    world:
      etcd:
        commands:
          state.sh *: &works
            stdout: >-
              { "works": true, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
              "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a1", "name": "etcd-1",
              "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: no-space, message: reached its quota, changed: [] }

  - name: another alarm would be lifted too
    world:
      etcd:
        commands:
          state.sh *: &alarms
            stdout: >-
              { "works": true, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
              "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE", "CORRUPT"], "members": [{ "id": "a1",
              "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name":
              "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3",
              "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: safe, message: CORRUPT, changed: [] }

  - name: a disk has no room for a second database
    world:
      etcd-2:
        commands:
          disk.sh *: &full-2
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c1", "member": "a2", "term": 2, "index": 20, "commit": 19,
              "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 0, "size": 100, "db_size": 100, "db": true,
              "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"],
              "learner": false }, { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false
              }, { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: safe, message: free some space, changed: [] }

  - name: current values fill the quota
    world:
      etcd-2:
        commands: { etcdctl endpoint status -w json: { stdout: '[{ "Status": { "dbSize": 1000 } }]' } }
    expect: { outcome: failed, message: the current values fill the quota }
