test: etcd/replace-member
inventory:
  "etcd-[1:3]":
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }
params: { member: etcd-3 }
answers: { agree: main }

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
      etcdctl member list: { stdout: "a1, a2, a3," }
      etcdctl member remove *: {}
      etcdctl member add *: {}
      "*member promote*": {}
      'etcdctl member list | grep -F ", $URLS,"': { exit: 1 }
      '*grep "false$"': { exit: 1 }
      "* join '--name=*": { files: { "/data/member.new-{{run.id}}/snap/db": new } }
    facts:
      settings etcd: &runs
        launch: &up { running: true, supervisor: systemd, service: etcd, user: etcd }
        values: &values { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380", quota_backend_bytes: "1000" }
    services: { etcd: running }
    files: { /data/member/snap/db: old }
    after:
      remove: { commands: { etcdctl member list: { stdout: "a1, a2," } } }
      add: { commands: { 'etcdctl member list | grep -F ", $URLS,"': {} } }
      promote: { commands: { '*grep "false$"': {} } }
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
      etcd_log *: &ruined { damage: its WAL cannot be read, db: false }
    after: { start: { commands: { state.sh *: *works } } }

cases:
  - name: a corrupt member is removed, and joins as a learner
    expect:
      outcome: ok
      commands: { etcd-1: [ etcdctl member remove a3, "etcdctl member add * --learner *", "*member promote*" ] }
      files: { etcd-3: { /data/member/snap/db: new, "/data/member.before-{{run.id}}/snap/db": old } }

  - name: a member that is gone is only removed
    params: { member: null, remove: [ etcd-3 ] }
    world:
      etcd-3: { unreachable: true }
    expect: { outcome: ok, outputs: { removed: [ etcd-3 ], added: [] } }

  - name: it is only stopped
    world:
      etcd-3:
        facts:
          etcd_log *: &disk-3
            { cluster: c1, member: a3, term: 2, index: 20, commit: 19, mark_at: 5, mark: m, members: *members }
    expect: { outcome: refused, step: is-broken, message: etcd/start-members, changed: [] }

  - name: its data is of another cluster
    world:
      etcd-3:
        facts:
          etcd_log *: &foreign-3
            { cluster: c0, member: a3, term: 2, index: 9, commit: 19, mark_at: 5, mark: m, members: *members }
    expect: { outcome: refused, step: is-broken, message: discard_data=true, changed: [] }

  - name: unless that is given up
    params: { discard_data: true }
    world:
      etcd-3: { facts: { etcd_log *: *foreign-3 } }
    expect: { outcome: ok }

  - name: there is no leader
    world:
      etcd: { commands: { state.sh *: *idle } }
    expect: { outcome: refused, step: cluster-safe, message: no other member has a leader, changed: [] }

  - name: another member is away
    world:
      etcd-2: { unreachable: true }
    expect: { outcome: refused, step: cluster-safe, message: while another is away, changed: [] }

  - name: a member to remove still runs
    params: { remove: [ etcd-2 ] }
    expect: { outcome: refused, step: cluster-safe, message: still runs, changed: [] }

  - name: a member to remove is misspelt
    params: { remove: [ ectd-2 ] }
    expect: { outcome: refused, step: cluster-safe, message: names no member, changed: [] }

  - name: it is cut off
    world:
      etcd-1:
        commands:
          reach.sh *: &cut-3
            stdout: >-
              { "open": [], "silent": ["10.0.0.3:2380"], "refused": [], "not_down": [] }
    expect: { outcome: refused, step: cluster-safe, message: repair the network, changed: [] }

  - name: it gets no data, and keeps its own
    world:
      etcd-3:
        commands: { "* join '--name=*": { exit: 1 } }
    expect:
      outcome: failed
      step: join
      files: { etcd-3: { /data/member/snap/db: old } }

  - name: its log cannot be read
    params: { discard_data: true }
    world:
      etcd-3: { facts: { etcd_log *: { error: input/output error } } }
    expect: { outcome: refused, step: cluster-safe, message: input/output error, changed: [] }

  - name: its corrupt log is ahead of the leader
    world:
      etcd-3:
        facts:
          etcd_log *: { damage: its database cannot be read, term: 3, index: 90, members: *members }
    expect: { outcome: refused, step: is-broken, message: discard_data=true, changed: [] }

  - name: a learner beside three voters stays one
    inventory: &four
      "etcd-[1:3]": null
      "etcd-[1:4]":
        groups: [etcd]
        address: "10.0.0.{{n}}"
        vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }
    world:
      "etcd-[1:2]": &with-learner
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok", "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [
              { "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false },
              { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
              { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": true },
              { "id": "a4", "name": "etcd-4", "urls": ["http://10.0.0.4:2380"], "learner": false }] }
          "*member promote*": { exit: 1 }
      etcd-4:
        <<: *with-learner
        facts: &fourth { etcd_log *: { cluster: c1, member: a4, term: 2, index: 20, members: *members } }
    expect: { outcome: ok, outputs: { added: [ etcd-3 ] } }

  - name: another learner is in the way
    inventory: *four
    world:
      "etcd-[1:2]":
        commands: &other-learner
          state.sh *:
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok", "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [
              { "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false },
              { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
              { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false },
              { "id": "a4", "name": "etcd-4", "urls": ["http://10.0.0.4:2380"], "learner": true }] }
      etcd-4: { commands: *other-learner, facts: *fourth }
    expect: { outcome: refused, step: cluster-safe, message: one learner at a time, changed: [] }
