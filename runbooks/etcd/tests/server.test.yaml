test: etcd/server
inventory:
  "etcd-[1:3]": { groups: [etcd], address: "10.0.0.{{n}}" }

world:
  etcd:
    commands:
      tools.sh *: { stdout: "path=/usr/bin\nversion=3.5.16\nmanifest=" }
    facts:
      settings etcd:
        launch: &up { running: true, pid: 7, supervisor: systemd, service: etcd, user: etcd, folder: /srv }
        values: { name: one }

cases:
  - name: what is read is shown, with the defaults of etcd
    expect:
      outcome: ok
      outputs:
        problem: { etcd-1: null }
        data_dir: { etcd-1: /srv/one.etcd }
        quota: { etcd-1: 2147483648 }
        client_url: { etcd-1: "http://localhost:2379" }

  - name: a client gets in where the certificate fits, and shows one that is made for clients
    world:
      etcd:
        facts:
          settings etcd:
            launch: *up
            values:
              listen_client_urls: "https://10.0.0.1:2379, https://0.0.0.0:2379"
              cert_file: /etc/server.pem
              client_cert_auth: true
              peer_cert_file: /etc/peer.pem
              peer_client_cert_auth: true
          certificate /etc/server.pem: { names: [ 127.0.0.1 ], for_clients: false }
          certificate /etc/peer.pem: { common_name: root }
    expect:
      outputs:
        client_url: { etcd-1: "https://127.0.0.1:2379" }
        cert: { etcd-1: /etc/peer.pem }
        cert_user: { etcd-1: root }
        peer_flags: { etcd-1: "*--peer-client-cert-auth=true*" }

  - name: a member is down
    world:
      etcd-3: { unreachable: true }
    expect: { outcome: ok }

  - name: another program is in charge
    world:
      etcd: { facts: { settings etcd: { launch: { running: true, pid: 7, parent: supervisord } } } }
    expect: { outcome: ok, outputs: { problem: { etcd-1: supervisord is in charge of its process 7* } } }

  - name: it runs in a container
    world:
      etcd: { facts: { settings etcd: { launch: { running: true, container: docker } } } }
    expect: { outputs: { problem: { etcd-1: it runs in a container* } } }

  - name: it is not installed
    world:
      etcd: { facts: { settings etcd: { launch: { found: false } } } }
    expect: { outputs: { problem: { etcd-1: it has no service etcd* } } }

  - name: a second service that is stopped does not count
    world:
      etcd:
        facts: &two
          settings etcd: { launch: { running: true, supervisor: systemd, service: etcd, others: [ events ] } }
        services: { etcd: running, events: stopped }
    expect: { outputs: { problem: { etcd-1: null } } }

  - name: one that runs does
    world:
      etcd: { facts: *two, services: { etcd: running, events: running } }
    expect: { outputs: { problem: { etcd-1: it has several members* } } }

  - name: of two that are stopped and disabled, neither is chosen
    world:
      etcd:
        facts: { settings etcd: { launch: { supervisor: systemd, service: etcd, others: [ events ] } } }
        services: { etcd: disabled, events: disabled }
    expect: { outputs: { problem: { etcd-1: it has several members* } } }

  - name: its service has force-new-cluster, and its process has not
    world:
      etcd: { facts: { settings etcd: { launch: *up, values: { force: true } } } }
    expect: { outputs: { problem: { etcd-1: its settings have force-new-cluster* } } }

  - name: its WAL lies behind a link to nothing
    world:
      etcd: { facts: { volume *: { broken_link: /srv/one.etcd/member/wal } } }
    expect: { outputs: { problem: { etcd-1: "*member/wal is a link to nothing*" } } }

  - name: its process cannot be read
    world:
      etcd: { facts: { settings etcd: { error: permission denied } } }
    expect: { outputs: { problem: { etcd-1: "its settings cannot be read: permission denied" } } }

  - name: a host cannot be read
    world:
      etcd-3:
        commands: { tools.sh *: { exit: 1 } }
    expect: { outcome: refused, step: cluster-safe }

  - name: its program has another name
    world:
      etcd: { facts: { settings etcd: { launch: { <<: *up, program: /opt/etcd-3.5 }, values: { name: one } } } }
    expect: { outputs: { program: { etcd-1: /opt/etcd-3.5 } } }
