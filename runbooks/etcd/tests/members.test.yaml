test: etcd/members
inventory: { a: { address: 10.0.0.1 }, b: { address: 10.0.0.2 } }
params: { hosts: all }

world:
  b: { unreachable: true }
  a:
    commands:
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
    facts:
      launch *: { found: false }
      settings *: { launch: { supervisor: systemd, service: etcd, folder: /srv }, values: { name: one } }
      etcd_log *:
        index: 20
        member: "1"
        members:
          - { id: "1", name: one, urls: [ "http://10.0.0.1:2380" ] }
          - { id: "2", name: two, urls: [ "http://10.0.0.2:2380" ] }

cases:
  - name: a server names its members
    expect:
      outcome: ok
      outputs: { servers: [ { host: a, partial: false, members: [ { name: one }, { address: "http://10.0.0.2:2380", name: two } ] } ] }

  - name: a host without it is no server
    world: { a: { facts: { settings *: { launch: { found: false } } } } }
    expect: { outcome: ok, outputs: { servers: [] } }

  - name: a log that cannot be read tells no members
    world: { a: { facts: { etcd_log *: { error: permission denied } } } }
    expect: { outcome: ok, outputs: { servers: [ { host: a, partial: true } ] } }
