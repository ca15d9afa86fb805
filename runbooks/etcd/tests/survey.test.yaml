test: etcd/survey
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

cases:
  - name: all three vote
    mode: check
    expect: { outputs: { state: healthy, summary: "*3 of 3 members vote.*" } }

  - name: settings with an address that the member has given up are no move
    inventory: &third          # only its settings have the URL of etcd-3
      "etcd-[1:3]": null
      "etcd-[1:2]": *member
      etcd-3: { groups: [etcd], address: 10.0.0.3 }
    mode: check
    world:
      etcd-3:
        commands:
          "*getent ahosts*": { stdout: 10.0.0.3 }
        facts:
          settings etcd: &stale
            launch: *up
            values:
              data_dir: /data
              listen_peer_urls: http://0.0.0.0:2380
              initial_advertise_peer_urls: http://10.9.9.9:2380
            addresses: [ { interface: eth0, ip: 10.0.0.3 } ]
    expect: { outputs: { state: healthy } }

  - name: a member that was forced into a cluster of its own
    mode: check
    world:
      etcd-3:
        commands:
          state.sh *: &alone
            stdout: >-
              { "answers": true, "works": true, "leader": "a3", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [{ "id": "a3",
              "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outputs: { state: outage, causes: { two_histories: "etcd-3 *", diverged: "" } } }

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
          tools.sh *: &pod { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=/etc/kubernetes/manifests/etcd.yaml" }
    expect: { outputs: { state: healthy, hosts: [ { why: "" }, { why: "" }, { voter: true, why: "*static pod*" } ] } }

  - name: a stopped member only needs a start
    mode: check
    world:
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
    expect: { outputs: { state: degraded, returning: [ etcd-3 ], replace: [] } }

  - name: a member has moved
    inventory: *third
    mode: check
    world:
      etcd-3:
        facts:
          settings etcd: &moved
            launch: *up
            values:
              data_dir: /data
              listen_peer_urls: http://0.0.0.0:2380
              initial_advertise_peer_urls: http://10.0.1.3:2380
            addresses: [ { interface: eth0, ip: 10.0.1.3 } ]
    expect: { outputs: { state: degraded, returning: [ etcd-3 ] } }

  - name: a wiped member is replaced
    mode: check
    world:
      etcd-3:
        commands:
          state.sh *: *idle
        facts:
          settings etcd: *stopped
          etcd_log *: &blank {}
    expect: { outputs: { state: degraded, returning: [], replace: [ etcd-3 ] } }

  - name: so is one whose log names a damage
    mode: check
    world:
      etcd-3:
        commands:
          state.sh *: *idle
        facts:
          settings etcd: *stopped
          last_exit etcd: { failed: true, reason: "wal: crc mismatch" }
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
          state.sh *: *idle
        facts:
          settings etcd: *stopped
          etcd_log *: &ahead-3
            { cluster: c1, member: a3, term: 2, index: 90, commit: 90, mark_at: 5, mark: m, members: *members }
    expect: { outputs: { returning: [], causes: { two_histories: "etcd-3 *" } } }

  - name: a stopped member of a term that was elected twice is not started
    mode: check
    world:
      etcd-1: { facts: { etcd_log *: { <<: *disk-1, marks: { 2@6: new } } } }
      etcd-3:
        commands: { state.sh *: *idle }
        facts:
          settings etcd: *stopped
          etcd_log *: { <<: *disk-3, index: 12, commit: 12, marks: { 2@6: old } }
    expect: { outputs: { returning: [], causes: { two_histories: "etcd-3 *" } } }

  - name: two histories under one ID are not healthy
    mode: check
    world:
      etcd-3:
        facts:
          etcd_log *: &reborn-3
            { cluster: c1, member: a3, term: 2, index: 20, commit: 19, mark_at: 5, mark: other, members: *members }
    expect: { outputs: { state: degraded, causes: { two_histories: "etcd-3 *" } } }

  - name: a full disk is not healthy
    mode: check
    world:
      etcd-2: { facts: { volume *: { free_bytes: 0 } } }
    expect: { outputs: { state: degraded, causes: { disk_full: "*etcd-2*" } } }

  - name: the quota is reached
    mode: check
    world:
      etcd:
        commands:
          state.sh *: &nospace
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 50, "db_size": 100, "alarms": ["NOSPACE"], "members": [{
              "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2",
              "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3",
              "urls": ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outputs: { state: outage, over_quota: true } }

  - name: a start brings the quorum back
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2: { facts: { settings etcd: *stopped } }
      etcd-3: { unreachable: true }
    expect: { outputs: { state: outage, returning: [ etcd-2 ], force: false } }

  - name: an empty member does not count for it
    mode: check
    world:
      etcd:
        commands:
          state.sh *: *idle
        facts:
          settings etcd: *stopped
      etcd-2: { facts: { etcd_log *: *blank } }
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
              { "open": ["10.0.0.3:2380"], "silent": [], "refused": [], "not_down": ["10.0.0.3:2380"] }
      etcd-2: { facts: { etcd_log *: *blank } }
      etcd-3: { unreachable: true }
    expect: { outputs: { state: outage, force: false } }

  - name: nor because a disk is full
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2:
        facts:
          settings etcd: *stopped
          volume *: { free_bytes: 0 }
      etcd-3: { unreachable: true }
    expect: { outputs: { force: false, causes: { disk_full: "*etcd-2*" } } }

  - name: members that have all moved cannot talk
    inventory: { "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" } }
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-1:
        facts:
          settings etcd: &moved-1
            launch: *up
            values:
              data_dir: /data
              listen_peer_urls: http://0.0.0.0:2380
              initial_advertise_peer_urls: http://10.0.1.1:2380
            addresses: [ { interface: eth0, ip: 10.0.1.1 } ]
      etcd-2:
        facts:
          settings etcd: &moved-2
            launch: *up
            values:
              data_dir: /data
              listen_peer_urls: http://0.0.0.0:2380
              initial_advertise_peer_urls: http://10.0.1.2:2380
            addresses: [ { interface: eth0, ip: 10.0.1.2 } ]
      etcd-3: { facts: { settings etcd: *moved } }
    expect: { outputs: { returning: [], force: true } }

  - name: one side of a partition can take the newest data
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-1:
        commands:
          reach.sh *: &cut-2
            stdout: >-
              { "open": [], "silent": ["10.0.0.2:2380"], "refused": [], "not_down": [] }
      etcd-2:
        facts:
          etcd_log *: &newer-2
            { cluster: c1, member: a2, term: 2, index: 21, commit: 19, mark_at: 5, mark: m, members: *members }
      etcd-3: { unreachable: true }
    expect: { outputs: { force: true, best: [ etcd-2 ], lost: [ etcd-1 ] } }

  - name: all data is gone
    mode: check
    world:
      etcd:
        commands:
          state.sh *: *idle
        facts:
          settings etcd: *stopped
      etcd-1:
        facts:
          etcd_log *: &ruined { damage: its WAL cannot be read, db: false }
      etcd-2: { facts: { etcd_log *: *blank } }
      etcd-3: { facts: { etcd_log *: *ruined } }
    expect: { outputs: { force: false, no_data: true, causes: { no_data: "*backup-restore*" } } }

  - name: logs that cannot be read lead to no restore
    mode: check
    world:
      etcd:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped }
      etcd-1: { facts: { etcd_log *: &unread { error: its format is not known } } }
      etcd-2: { facts: { etcd_log *: *blank } }
      etcd-3: { facts: { etcd_log *: *unread } }
    expect:
      outputs:
        state: outage
        no_data: false
        doubtful: []
        causes: { unread: "*etcd-1, etcd-3*its format is not known*", no_data: "" }

  - name: nor to a replacement
    mode: check
    world:
      etcd-3:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped, etcd_log *: *unread }
    expect: { outputs: { state: degraded, replace: [], gone: [], returning: [ etcd-3 ], start_loses: "*etcd-3*" } }

  - name: nor to a forced quorum
    mode: check
    world:
      etcd: { commands: { state.sh *: *idle } }
      etcd-2: { facts: { etcd_log *: *blank } }
      etcd-3: { facts: { etcd_log *: *unread } }
    expect: { outputs: { state: outage, force: false, doubtful: [] } }

  - name: a volume is not mounted
    mode: check
    world:
      etcd-3:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped, etcd_log *: *blank, volume *: { unmounted: /data } }
    expect:
      outputs:
        state: degraded
        replace: []
        causes: { not_managed: "*/data is not mounted*", not_mounted: "*etcd-3*" }

  - name: the settings cannot be read
    mode: check
    world:
      etcd-3: { facts: { settings etcd: { launch: *down, error: "/etc/etcd.yaml: permission denied" } } }
    expect:
      outputs: { state: degraded, replace: [], causes: { not_managed: "*/etc/etcd.yaml: permission denied*" } }

  - name: root owns the files, on a volume that is read-only
    mode: check
    world:
      etcd-3:
        commands: { state.sh *: *idle }
        facts:
          settings etcd: *stopped
          volume *: { denied: /data/member/snap, writable: false }
          last_exit etcd: { failed: true, reason: permission denied }
    expect:
      outputs:
        replace: []
        causes: { file_access: "*/data/member/snap on etcd-3*for writing*user etcd.", crash: "*etcd-3*" }

  - name: a disk that was full has room again
    mode: check
    world:
      etcd-3:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped, last_exit etcd: { failed: true, reason: no space left on device } }
    expect: { outputs: { returning: [ etcd-3 ], causes: { crash: "" } } }

  - name: a last exit that cannot be read is no crash
    mode: check
    world:
      etcd-3:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped, last_exit etcd: { error: no journal } }
    expect: { outputs: { returning: [ etcd-3 ], replace: [], causes: { crash: "" } } }

  - name: a certificate has expired
    mode: check
    world:
      etcd-3:
        facts:
          settings etcd: { launch: *up, values: { data_dir: /data, peer_cert_file: /etc/peer.pem } }
          certificate *: { expired: true, not_after: "2020-01-01T00:00:00Z" }
    expect:
      outputs:
        state: degraded
        hosts: [ { why: "" }, { why: "" }, { why: /etc/peer.pem expired at 2020* } ]

  - name: members that tell nothing without a login are no outage
    mode: check
    world:
      etcd:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": true, "leader": "", "denied": true, "barred": false, "closed": true,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 0, "db_size": 0, "alarms": [], "members": [] }
    expect:
      outputs:
        state: unknown
        summary: "*3 of 3 members vote.* Its alarms cannot be read without a login."
        causes: { login: "*ETCDCTL_PASSWORD*" }

  - name: the alarm CORRUPT may name no member
    mode: check
    world:
      etcd-1:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok",
              "why": "", "revision": 50, "db_size": 100, "alarms": ["CORRUPT"], "members": [] }
    expect: { outputs: { state: outage, causes: { corrupt: "*endpoint hashkv --cluster --rev=50*" } } }

  - name: one log that cannot be read leaves a working cluster healthy
    mode: check
    world:
      etcd-3: { facts: { etcd_log *: *unread } }
    expect: { outputs: { state: healthy } }

  - name: nor does it keep another member from starting
    mode: check
    world:
      etcd-2: { facts: { etcd_log *: *unread } }
      etcd-3: { commands: { state.sh *: *idle }, facts: { settings etcd: *stopped } }
    expect: { outputs: { state: degraded, returning: [ etcd-3 ], start_loses: "" } }

  - name: nothing is recommended beside a kubelet
    mode: check
    world:
      etcd-2: { commands: { tools.sh *: *pod } }
      etcd-3: { commands: { state.sh *: *idle }, facts: { settings etcd: *stopped } }
    expect: { outputs: { state: degraded, returning: [], causes: { not_managed: "*etcd-2*static pod*" } } }

  - name: members of a kubelet that cannot be asked are no outage
    mode: check
    world:
      etcd: { commands: { tools.sh *: *pod, state.sh *: *idle } }
    expect: { outputs: { state: unknown, force: false, no_data: false, causes: { not_managed: "*static pod*" } } }

  - name: frozen members are named
    mode: check
    world:
      etcd-1:
        commands:
          state.sh *: *idle
          reach.sh *: { stdout: '{ "open": ["10.0.0.2:2380", "10.0.0.3:2380"], "silent": [], "refused": [] }' }
      "etcd-[2:3]":
        commands:
          state.sh *:
            stdout: >-
              { "answers": false, "works": false, "leader": "", "denied": false, "barred": false, "closed": false,
              "frozen": true, "serves": "", "why": "", "revision": 0, "db_size": 0, "alarms": [], "members": [] }
    expect: { outputs: { state: outage, force: false, causes: { no_answer: "*etcd-2, etcd-3*", election: "" } } }

  - name: there is a leader, and no read ends
    mode: check
    world:
      etcd:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": false, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "hung", "why": "", "revision": 50, "db_size": 9, "alarms": [], "members": [] }
    expect: { outputs: { state: outage, force: false, causes: { requests_hang: "*etcd-1, etcd-2, etcd-3*" } } }

  - name: a firewall blocks the client port of all members
    mode: check
    world:
      etcd:
        facts:
          settings etcd: { launch: *up, values: { data_dir: /data, advertise_client_urls: "http://etcd:2379" } }
        commands:
          reach.sh *: { stdout: '{ "open": [], "silent": ["etcd:2379"], "refused": [], "not_down": [] }' }
    expect: { outputs: { state: degraded, causes: { requests_fail: "*etcd-1, etcd-2, etcd-3*firewall*" } } }

  - name: one member has other data at the same revision
    mode: check
    world:
      etcd: { commands: { "*hashkv*": { stdout: "current=yes\nsince-1=7" } } }
      etcd-1: { commands: { "*hashkv*": { stdout: "current=yes\nsince-1=8" } } }
    expect: { outputs: { state: degraded, causes: { diverged: "The data of etcd-1 differs*", two_histories: "" } } }

  - name: hashes from before and after a compaction are not compared
    mode: check
    world:
      etcd: { commands: { "*hashkv*": { stdout: "current=yes\nsince-1=7" } } }
      etcd-1: { commands: { "*hashkv*": { stdout: "current=yes\nsince40=8" } } }
    expect: { outputs: { state: healthy } }

  - name: a host of the group belongs to another cluster
    inventory: { "etcd-[1:3]": null, "etcd-[1:4]": *member }
    mode: check
    world:
      etcd-4:
        commands: { state.sh *: *idle }
        facts:
          etcd_log *:
            cluster: c2
            member: b1
            term: 9
            index: 900
            members:
              - { id: b1, name: etcd-4, urls: [ "http://10.0.0.4:2380" ], learner: false }
              - { id: b2, name: etcd-5, urls: [ "http://10.0.0.5:2380" ], learner: false }
    expect: { outputs: { state: healthy, able: [ etcd-1, etcd-2, etcd-3 ], replace: [] } }

  - name: so does a proxy, which keeps no member from starting
    inventory: &four { "etcd-[1:3]": null, "etcd-[1:4]": *member }
    mode: check
    world:
      etcd-3: { commands: { state.sh *: *idle }, facts: { settings etcd: *stopped } }
      etcd-4: &proxy
        facts: { settings etcd: { launch: { found: false } }, launch etcd grpc-proxy: { running: true } }
    expect: { outputs: { returning: [ etcd-3 ], causes: { not_managed: "" } } }

  - name: a proxy on the host of a member does not hide that member
    mode: check
    world: { etcd-3: *proxy }
    expect: { outputs: { state: degraded, gone: [], causes: { not_managed: "*etcd-3*" } } }

  - name: a learner beside three voters is meant to stay one
    inventory: *four
    mode: check
    world:
      etcd:
        commands:
          state.sh *: &standby
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok", "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [
              { "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false },
              { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
              { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": false },
              { "id": "a4", "name": "etcd-4", "urls": ["http://10.0.0.4:2380"], "learner": true }] }
      etcd-4: &learner { facts: { etcd_log *: { cluster: c1, member: a4, term: 2, index: 20, members: *members } } }
    expect: { outputs: { state: healthy, summary: "*3 of 3 members vote.*", learners: [] } }

  - name: until a voter must be replaced
    inventory: *four
    mode: check
    world:
      etcd: { commands: { state.sh *: *standby } }
      etcd-3: &wiped { commands: { state.sh *: *idle }, facts: { settings etcd: *stopped, etcd_log *: *blank } }
      etcd-4: *learner
    expect: { outputs: { state: degraded, learners: [ etcd-4 ], replace: [] } }

  - name: a learner beside two voters lacks its vote
    mode: check
    world:
      etcd:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": true, "leader": "a1", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "ok", "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [
              { "id": "a1", "name": "etcd-1", "urls": ["http://10.0.0.1:2380"], "learner": false },
              { "id": "a2", "name": "etcd-2", "urls": ["http://10.0.0.2:2380"], "learner": false },
              { "id": "a3", "name": "etcd-3", "urls": ["http://10.0.0.3:2380"], "learner": true }] }
    expect: { outputs: { state: degraded, learners: [ etcd-3 ] } }

  - name: a member serves, and its files are gone
    mode: check
    world:
      etcd-3: { facts: { etcd_log *: *blank } }
    expect: { outputs: { state: degraded, causes: { damaged: "etcd serves on etcd-3*snapshot save*" } } }

  - name: a hash that fails proves no equal data
    mode: check
    world:
      etcd-2: { commands: { "*hashkv*": { stdout: hashed=no } } }
    expect: { outputs: { state: unknown, causes: { not_asked: "*etcd-2*", diverged: "" } } }

  - name: an old member that waits for its fence keeps no other from starting
    inventory: *four
    mode: check
    world:
      etcd-3: { commands: { state.sh *: *idle }, facts: { settings etcd: *stopped } }
      etcd-4: &unfenced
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
    expect: { outputs: { returning: [ etcd-3 ], causes: { two_histories: "etcd-4 *" } } }

  - name: nor from being replaced
    inventory: *four
    mode: check
    world:
      etcd-3: *wiped
      etcd-4: *unfenced
    expect: { outputs: { replace: [ etcd-3 ] } }

  - name: a former leader whose disk hangs is no second leader
    mode: check
    world:
      etcd-3:
        commands:
          state.sh *:
            stdout: >-
              { "answers": true, "works": false, "leader": "a3", "denied": false, "barred": false, "closed": false,
              "frozen": false, "serves": "hung", "why": "", "revision": 40, "db_size": 9, "alarms": [], "members": [] }
    expect: { outputs: { state: degraded, causes: { two_leaders: "", requests_hang: "Requests to etcd-3 *" } } }

  - name: full disks are no outage while the WAL has room
    mode: check
    world:
      etcd: { facts: { volume *: { free_bytes: 0 } } }
    expect: { outputs: { state: degraded, causes: { disk_full: "*etcd-1, etcd-2, etcd-3*" } } }

  - name: members that keep ending with an error are not started
    mode: check
    world:
      etcd:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped, last_exit etcd: { failed: true, reason: bad flag, age_seconds: 2 } }
    expect: { outputs: { state: outage, returning: [], force: false, causes: { crash: "*etcd-1, etcd-2, etcd-3*" } } }

  - name: an older error may be mended
    mode: check
    world:
      etcd:
        commands: { state.sh *: *idle }
        facts: { settings etcd: *stopped, last_exit etcd: { failed: true, reason: bad flag, age_seconds: 60 } }
    expect: { outputs: { returning: [ etcd-1, etcd-2, etcd-3 ] } }

  - name: a record of the database that etcd cannot decode is a damage
    mode: check
    world:
      etcd-3:
        commands: { state.sh *: *idle }
        facts:
          settings etcd: *stopped
          last_exit etcd: { failed: true, age_seconds: 2, reason: failed to unmarshal mvccpb.KeyValue }
    expect: { outputs: { returning: [], replace: [ etcd-3 ] } }
