test: etcd/server
inventory:
  "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" }

world:
  etcd:
    commands:
      server.sh *: &read
        stdout: >-
          { "problem": null, "listens": "http://0.0.0.0:2380", "wal_dir": null, "running": true, "service": "etcd",
          "data_dir": "/data", "quota": 1000, "advertised": "http://here", "version": "3.5.16", "name": "one",
          "user": "etcd", "peer_url": "http://10.0.0.1:2380", "client_url": "http://10.0.0.1:2379" }

cases:
  - name: what is read is shown
    expect: { outcome: ok }

  - name: a member is down
    world:
      etcd-3: { unreachable: true }
    expect: { outcome: ok }

  - name: another program is in charge
    world:
      etcd-3:
        commands:
          server.sh *: &pod
            stdout: >-
              { "problem": "the kubelet runs it as a static pod" }
    expect: { outcome: ok }

  - name: a host cannot be read
    world:
      etcd-3:
        commands: { server.sh *: { exit: 1 } }
    expect: { outcome: refused, step: read }
