test: etcd/fence-returned
inventory:
  "etcd-[1:3]":
    groups: [etcd]
    address: "10.0.0.{{n}}"
    vars: { etcd_name: "etcd-{{n}}", peer_url: "http://10.0.0.{{n}}:2380" }
params: { lost: etcd-3 }
answers: { agree: "yes", accept-fence: "yes" }

world:
  etcd:
    commands:
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
      state.sh *:
        stdout: >-
          { "answers": true, "works": true, "leader": "b1", "denied": false, "barred": false, "closed": false,
          "frozen": false, "serves": "ok", "why": "", "revision": 50, "db_size": 100, "alarms": [], "members": [] }
      "*hashkv*": {}
      reach.sh *: { stdout: '{ "open": [], "silent": [], "refused": [], "not_down": [] }' }
      for folder in *: {}
    facts:
      settings etcd:
        launch: { running: true, pid: 7, supervisor: systemd, service: etcd, user: etcd }
        values: { data_dir: /data, listen_peer_urls: "http://0.0.0.0:2380" }
      etcd_log *:
        cluster: old
        member: a3
        term: 2
        index: 20
        members: [ { id: a1, name: etcd-1, urls: [ "http://10.0.0.1:2380" ], learner: false } ]
    services: { etcd: running }
  etcd-1:
    facts:
      etcd_log *:
        cluster: new
        member: b1
        term: 2
        index: 5
        members: [ { id: b1, name: etcd-1, urls: [ "http://10.0.0.1:2380" ], learner: false } ]

cases:
  - name: without a note nothing is fenced
    expect: { outcome: refused, step: is-back, message: no server has the note }

  - name: a member of the noted cluster is fenced
    world: &noted
      etcd-1: { files: { /data/refloat.given-up.json: '{ "run": "01mbd1ayd3a1sv1tmjs5xte9mx", "clusters": [ "old" ] }' } }
    expect: { outcome: ok, changed: [ fence-service, fence-data ], unchanged: [ etcd-1, etcd-2 ] }

  - name: a member of another cluster is not fenced
    world: { <<: *noted, etcd-3: { facts: { etcd_log *: { cluster: other, member: c1, term: 2, index: 5 } } } }
    expect: { outcome: refused, step: is-back, message: has not given up its ID }
