test: etcd/survey
inventory:
  "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" }

world:
  etcd:
    commands:
      server.sh *: &runs
        stdout: >-
          { "problem": null, "wal_dir": null, "running": true, "service": "etcd", "data_dir": "/data", "quota":
          1000, "advertised": "http://here" }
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
  - name: all three vote
    mode: check
    expect: { outputs: { state: healthy, summary: "*3 of 3 members vote." } }

  - name: settings with an address that the member has given up are no move
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: &stale
            stdout: >-
              { "problem": null, "wal_dir": null, "running": true, "service": "etcd", "data_dir": "/data", "quota":
              1000, "advertised": "http://here", "peer_url": "http://10.9.9.9:2380" }
    expect: { outputs: { state: healthy } }

  - name: nobody can be reached
    mode: check
    world:
      etcd: { unreachable: true }
    expect: { outputs: { state: unknown, force: false } }

  - name: a kubelet is in charge
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: &pod
            stdout: >-
              { "problem": "the kubelet runs it as a static pod" }
    expect: { outputs: { state: unknown, causes: { not_managed: "*static pod*" } } }

  - name: a stopped member only needs a start
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: &stopped
            stdout: >-
              { "problem": null, "wal_dir": null, "running": false, "service": "etcd", "data_dir": "/data", "quota":
              1000, "advertised": "http://here" }
          state.sh *: &idle
            stdout: >-
              { "works": false, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired":
              false, "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
    expect: { outputs: { state: degraded, returning: [ etcd-3 ], replace: [] } }

  - name: a member has moved
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: &moved
            stdout: >-
              { "problem": null, "wal_dir": null, "running": true, "service": "etcd", "data_dir": "/data", "quota":
              1000, "advertised": "http://here", "peer_url": "http://10.0.1.3:2380", "addresses": ["10.0.1.3"] }
    expect: { outputs: { state: degraded, returning: [ etcd-3 ] } }

  - name: a wiped member is replaced
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: *stopped
          state.sh *: *idle
          disk.sh *: &blank
            stdout: >-
              { "state": "blank", "why": null, "cluster": null, "member": null, "term": null, "index": null, "free":
              1000000000, "db": false, "members": [] }
    expect: { outputs: { state: degraded, returning: [], replace: [ etcd-3 ] } }

  - name: so is one whose log names a damage
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: *stopped
          state.sh *: &corrupt
            stdout: >-
              { "works": false, "leads": false, "denied": false, "barred": false, "corrupt": true, "expired": false,
              "why": "wal: crc mismatch", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
    expect: { outputs: { returning: [], replace: [ etcd-3 ] } }

  - name: a silent member is not given up
    mode: check
    world:
      etcd-3: { unreachable: true }
    expect: { outputs: { state: degraded, gone: [], causes: { silent: "*loses nothing*" } } }

  - name: a stopped member that is ahead of the leader is not started
    mode: check
    world:
      etcd-3:
        commands:
          server.sh *: *stopped
          state.sh *: *idle
          disk.sh *: &ahead-3
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c1", "member": "a3", "term": 2, "index": 90, "commit": 90,
              "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100,
              "db": true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls":
              ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outputs: { returning: [], causes: { two_histories: "etcd-3 *" } } }

  - name: two histories under one ID are not healthy
    mode: check
    world:
      etcd-3:
        commands:
          disk.sh *: &reborn-3
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c1", "member": "a3", "term": 2, "index": 20, "commit": 19,
              "mark_at": 5, "mark": "other", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100,
              "db": true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls":
              ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outputs: { state: degraded, causes: { two_histories: "etcd-3 *" } } }

  - name: a full disk is not healthy
    mode: check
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
    expect: { outputs: { state: degraded, causes: { disk_full: "*etcd-2*" } } }

  - name: the quota is reached
    mode: check
    world:
      etcd:
        commands:
          state.sh *: &nospace
            stdout: >-
              { "works": true, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
              "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE"], "members": [{ "id": "a1", "name":
              "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2",
              "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outputs: { state: outage, over_quota: true } }

  - name: a start brings the quorum back
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2: { commands: { server.sh *: *stopped } }
      etcd-3: { unreachable: true }
    expect: { outputs: { state: outage, returning: [ etcd-2 ], force: false } }

  - name: an empty member does not count for it
    mode: check
    world:
      etcd: { commands: { server.sh *: *stopped, state.sh *: *idle } }
      etcd-2: { commands: { disk.sh *: *blank } }
      etcd-3: { unreachable: true }
    expect: { outputs: { returning: [], force: true, best: [ etcd-1 ] } }

  - name: nothing is forced beside a member that may run
    mode: check
    world:
      etcd:
        commands:
          state.sh *: *idle
          reach.sh *: &open-3
            stdout: >-
              { "open": ["10.0.0.3:2380"], "silent": [], "not_down": ["10.0.0.3:2380"] }
      etcd-2: { commands: { disk.sh *: *blank } }
      etcd-3: { unreachable: true }
    expect: { outputs: { state: outage, force: false } }

  - name: nor because a disk is full
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2: { commands: { server.sh *: *stopped, disk.sh *: *full-2 } }
      etcd-3: { unreachable: true }
    expect: { outputs: { force: false, causes: { disk_full: "*etcd-2*" } } }

  - name: members that have all moved cannot talk
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-1:
        commands:
          server.sh *: &moved-1
            stdout: >-
              { "problem": null, "wal_dir": null, "running": true, "service": "etcd", "data_dir": "/data", "quota":
              1000, "advertised": "http://here", "peer_url": "http://10.0.1.1:2380", "addresses": ["10.0.1.1"] }
      etcd-2:
        commands:
          server.sh *: &moved-2
            stdout: >-
              { "problem": null, "wal_dir": null, "running": true, "service": "etcd", "data_dir": "/data", "quota":
              1000, "advertised": "http://here", "peer_url": "http://10.0.1.2:2380", "addresses": ["10.0.1.2"] }
      etcd-3: { commands: { server.sh *: *moved } }
    expect: { outputs: { returning: [], force: true } }

  - name: one side of a partition can take the newest data
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-1:
        commands:
          reach.sh *: &cut-2
            stdout: >-
              { "open": [], "silent": ["10.0.0.2:2380"], "not_down": [] }
      etcd-2:
        commands:
          disk.sh *: &newer-2
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c1", "member": "a2", "term": 2, "index": 21, "commit": 19,
              "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100,
              "db": true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls":
              ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
      etcd-3: { unreachable: true }
    expect: { outputs: { force: true, best: [ etcd-2 ], lost: [ etcd-1 ] } }

  - name: all data is gone
    mode: check
    world:
      etcd: { commands: { server.sh *: *stopped, state.sh *: *idle } }
      etcd-1:
        commands:
          disk.sh *: &ruined
            stdout: >-
              { "state": "damaged", "why": "its WAL cannot be read", "cluster": null, "member": null, "term": null,
              "index": null, "free": 1000000000, "db": false, "members": [] }
      etcd-2: { commands: { disk.sh *: *blank } }
      etcd-3: { commands: { disk.sh *: *ruined } }
    expect: { outputs: { force: false, no_data: true, causes: { no_data: "*backup-restore*" } } }
