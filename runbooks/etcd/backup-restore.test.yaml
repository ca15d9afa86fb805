test: etcd/backup-restore
inventory:
  "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" }
params: { backup: /backups/etcd.db, backup_host: etcd-1 }
answers: { agree: main }

world:
  etcd:
    commands:
      server.sh *: &stopped
        stdout: >-
          { "problem": null, "listens": "http://0.0.0.0:2380", "wal_dir": null, "running": false, "service": "etcd",
          "data_dir": "/data", "quota": 1000, "advertised": "http://here" }
      state.sh *: &idle
        stdout: >-
          { "works": false, "leads": false, "denied": false, "barred": false, "corrupt": false, "expired": false,
          "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
      reach.sh *: &clear
        stdout: >-
          { "open": [], "silent": [], "not_down": [] }
      disk.sh *: &ruined
        stdout: >-
          { "state": "damaged", "why": "its WAL cannot be read", "cluster": null, "member": null, "term": null,
          "index": null, "free": 1000000000, "db": false, "members": [] }
      "*snapshot restore --help*": { stdout: --bump-revision }
      "* restore '--name=*": { files: { "/data/member.new-{{run.id}}/snap/db": new } }
      rm *: {}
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
    files: { /backups/etcd.db: snapshot }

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
    expect: { outcome: ok, changed: [ from-here ] }

  - name: a silent member gets a duty
    world:
      etcd-3: { unreachable: true }
    expect: { outcome: ok, duties: [ etcd-3/fence ] }

  - name: a stopped member has its data
    world:
      etcd-2:
        commands:
          disk.sh *: &disk-2
            stdout: >-
              { "state": "ok", "why": null, "cluster": "c1", "member": "a2", "term": 2, "index": 20, "commit": 19,
              "mark_at": 5, "mark": "m", "tail": "0.wal 8 1 2", "free": 1000000000, "size": 100, "db_size": 100,
              "db": true, "started": true, "members": [{ "id": "a1", "name": "etcd-1", "urls":
              ["http://10.0.0.1:2380"], "learner": false }, { "id": "a2", "name": "etcd-2", "urls":
              ["http://10.0.0.2:2380"], "learner": false }, { "id": "a3", "name": "etcd-3", "urls":
              ["http://10.0.0.3:2380"], "learner": false }] }
    expect: { outcome: refused, step: no-data, message: etcd-2 may have newer data, changed: [] }

  - name: or has a database without its WAL
    world:
      etcd-2:
        commands:
          disk.sh *: &no-wal
            stdout: >-
              { "state": "damaged", "why": "its WAL cannot be read", "cluster": null, "member": null, "term": null,
              "index": null, "free": 1000000000, "db": true, "members": [] }
    expect: { outcome: refused, step: no-data, message: etcd-2 may have newer data, changed: [] }

  - name: unless that is given up
    params: { discard_data: true }
    world:
      etcd-2: { commands: { disk.sh *: *disk-2 } }
    expect: { outcome: ok }

  - name: the file is missing
    params: { backup: /backups/other.db }
    expect: { outcome: refused, step: usable, message: there is no file, changed: [] }

  - name: the file is damaged, and nothing is stopped
    world:
      etcd-1:
        commands: { "* restore '--name=*": { exit: 1 } }
    expect:
      outcome: failed
      step: unpack
      files: { etcd-1: { /data/member/snap/db: old } }
