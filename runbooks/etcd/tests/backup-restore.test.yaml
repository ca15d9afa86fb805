test: etcd/backup-restore
inventory:
  "etcd-[1:3]":
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }
params: { backup: /backups/etcd.db, backup_host: etcd-1 }
answers: { agree: main }

world:
  etcd:
    commands:
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
      state.sh *: &idle
        stdout: >-
          { "answers": false, "works": false, "leader": "", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "",
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
      "*hashkv*": {}
      reach.sh *: &clear
        stdout: >-
          { "open": [], "silent": [], "refused": [], "not_down": [] }
      "*snapshot restore --help*": { stdout: --bump-revision --data-dir }
      "* restore '--name=*": { files: { "/data/member.new-{{run.id}}/snap/db": new } }
      rm *: {}
      etcdctl get refloat/canary: {}
      "*snapshot status*": { stdout: '{ "revision": 50 }' }
      etcdctl get refloat/canary -w json: { stdout: '{ "header": { "revision": 1000000053 } }' }
      etcdctl put *: {}
      backup.sh /data/snapshot-*: { stdout: '{ "index": 9 }' }
      etcdctl del *: {}
      etcdctl get refloat/canary/*: { stdout: "{{run.id}}" }
      etcdctl member list -w json:
        stdout: >-
          { "members": [{ "peerURLs": ["http://10.0.0.1:2380"] }, { "peerURLs": ["http://10.0.0.2:2380"] },
          { "peerURLs": ["http://10.0.0.3:2380"] }] }
    facts:
      settings etcd: &stopped
        launch: &down { running: false, supervisor: systemd, service: etcd, user: etcd }
        values: &values { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380", quota_backend_bytes: "1000" }
      etcd_log *: &ruined { damage: its WAL cannot be read, db: false }
    services: { etcd: running }
    files: { /data/member/snap/db: old }
  etcd-1:
    files: { /backups/etcd.db: snapshot }
    commands: &whole { backup.sh *: { stdout: '{ "error": null, "is_copy": false, "is_ours": true, "index": 9, "bytes": 9, "age_seconds": 9, "wal": "" }' } }

cases:
  - name: all members get the backup
    expect:
      outcome: ok
      commands: { etcd-1: [ "*'--skip-hash-check=false'" ] }
      files: { etcd-3: { /data/member/snap/db: new, "/data/member.before-{{run.id}}/snap/db": old } }

  - name: the file is on the controller
    params: { backup: /srv/etcd.db, backup_host: null }
    world:
      controller:
        files: { /srv/etcd.db: snapshot }
        commands: *whole
    expect: { outcome: ok, changed: [ from-here ] }

  - name: the new cluster lacks the revision of the snapshot
    world: { etcd: { commands: { etcdctl get refloat/canary -w json: { stdout: '{ "header": { "revision": 53 } }' } } } }
    expect: { outcome: failed, step: has-snapshot }

  - name: another backup has taken the place of the file
    world: { etcd-2: { commands: { backup.sh /data/snapshot-*: { stdout: '{ "index": 7 }' } } } }
    expect: { outcome: failed, step: same-backup, files: { etcd-2: { /data/member/snap/db: old } } }

  - name: an unreachable member gets a duty
    world:
      etcd-3: { unreachable: true }
    expect: { outcome: ok, duties: [ etcd-3/fence ] }

  - name: a stopped member has its data
    world:
      etcd-2:
        facts:
          etcd_log *: &disk-2
            cluster: c1
            member: a2
            term: 2
            index: 20
            commit: 19
            mark_at: 5
            mark: m
            members: &members
              - { id: a1, name: etcd-1, urls: [ "http://10.0.0.1:2380" ], learner: false }
              - { id: a2, name: etcd-2, urls: [ "http://10.0.0.2:2380" ], learner: false }
              - { id: a3, name: etcd-3, urls: [ "http://10.0.0.3:2380" ], learner: false }
    expect: { outcome: refused, step: no-data, message: etcd-2 may have newer data, changed: [] }

  - name: or has a database without its WAL
    world:
      etcd-2:
        facts:
          etcd_log *: &no-wal { damage: its WAL cannot be read, db: true }
    expect: { outcome: refused, step: no-data, message: etcd-2 may have newer data, changed: [] }

  - name: unless that is given up
    params: { discard_data: true }
    world:
      etcd-2: { facts: { etcd_log *: *disk-2 } }
    expect: { outcome: ok }

  - name: the file is missing
    world: { etcd-1: { commands: { backup.sh *: { stdout: '{ "error": "is missing", "is_copy": false, "is_ours": true, "index": 9, "bytes": 9, "age_seconds": 9, "wal": "" }' } } } }
    expect: { outcome: refused, step: usable, message: etcd.db is missing, changed: [] }

  - name: a backup of other members needs its own answer
    answers: { other-cluster: "no" }
    world: { etcd-1: { commands: { backup.sh *: { stdout: '{ "error": null, "is_copy": false, "is_ours": false, "index": 9, "bytes": 9, "age_seconds": 9, "wal": "" }' } } } }
    expect: { outcome: refused, step: other-cluster, changed: [] }

  - name: etcd cannot restore the file, and nothing is stopped
    world:
      etcd-1:
        commands: { "* restore '--name=*": { exit: 1 } }
    expect:
      outcome: failed
      step: unpack
      files: { etcd-1: { /data/member/snap/db: old } }

  - name: a log cannot be read
    params: { discard_data: true }
    world:
      etcd-2: { facts: { etcd_log *: { error: input/output error } } }
    expect: { outcome: refused, step: cluster-safe, message: input/output error, changed: [] }
