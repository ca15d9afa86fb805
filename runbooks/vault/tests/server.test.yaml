test: vault/server
inventory:
  "vault-[1:3]": { groups: [vault_servers], address: "10.0.0.{{n}}" }

world:
  vault_servers:
    services: { vault: running }
    files: { /data/vault.db: x, /data/raft/raft.db: x }
    http:
      https://127.0.0.1:8200/v1/sys/seal-status:
        json: { type: shamir, initialized: true, sealed: false, t: 3, progress: 0 }
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false, leader_address: v1, raft_committed_index: 50 } }
      https://127.0.0.1:8200/v1/sys/health: { status: 429 }
      https://127.0.0.1:8200/v1/sys/unseal: { json: { progress: 0 } }
      https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { json: { wrap_info: { token: hvs.wrapping } } }
      https://127.0.0.1:8200/v1/sys/wrapping/unwrap: { json: {} }
    facts:
      raft_log *:
        term: 3
        index: 50
        since: 40
        servers:
          - { id: v1, address: "10.0.0.1:8201", voter: true }
          - { id: v2, address: "10.0.0.2:8201", voter: true }
          - { id: v3, address: "10.0.0.3:8201", voter: true }
    commands:
      "*/node-id *": { stdout: "" }
      reach.sh 2 *: &closed { stdout: '{ "open": [], "silent": [], "not_down": [] }' }
      reach.sh 3 *: *closed
      reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200", "127.0.0.1:8100" ] }' }
      resolve.sh *: { stdout: address host short ip own }
  vault-1:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
  vault-2:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
  vault-3:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v3, cluster_addr: "https://10.0.0.3:8201", data_dir: /data }

cases:
  - name: a silent server is found in the Raft configuration by its name in DNS
    world:
      vault-3: { unreachable: true }
      "vault-[1:2]":
        commands:
          resolve.sh *: { stdout: "address host short ip own\nc.example:9201 c.example c 10.0.0.3 no" }
    expect:
      outcome: ok
      outputs: { rpc_address: { vault-3: "c.example:9201" }, data_dir: { vault-3: /data }, has_data: { vault-3: null } }

  - name: the inventory counts more
    inventory:
      "vault-[1:3]":
        groups: [vault_servers]
        vars: { vault_data_dir: /srv/vault, vault_rpc_address: "v.example:8201" }
    expect:
      outcome: ok
      outputs: { raft_dir: { vault-1: /srv/vault/raft }, rpc_address: { vault-1: "v.example:8201" } }

  - name: a service whose settings are not found may have data
    world:
      vault-1:
        facts: { settings *: { launch: { supervisor: systemd } }, raft_log *: {} }
    expect: { outcome: ok, outputs: { has_data: { vault-1: null, vault-2: true } } }

  - name: OpenBao's names are handed on, also for a server that cannot be reached
    world:
      "vault-[1:2]":
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, service: openbao, program: /usr/bin/bao }
            values: { data_dir: /opt/openbao/data }
      vault-3: { unreachable: true }
    expect:
      outcome: ok
      outputs: { service: { vault-1: openbao, vault-3: openbao }, program: { vault-3: /usr/bin/bao } }

  - name: the listener that asks least is asked, and the one for other hosts is joined
    world:
      vault-1:
        facts:
          settings *:
            launch: { supervisor: systemd }
            values:
              data_dir: /data
              cluster_addr: "https://[fd00::1]/"
              listeners:
                - { address: "0.0.0.0:9100", role: metrics_only }
                - { address: "[::]:443", tls_require_and_verify_client_cert: true, tls_cert_file: /c, tls_key_file: /k }
                - { address: "127.0.0.1:8300", tls_disable: true }
      vault-2:
        facts:
          settings *:
            launch: { supervisor: systemd }
            values:
              data_dir: /data
              cluster_addr: 'https://{{ GetPrivateIP }}:9201'
              listeners:
                - address: '{{ GetPrivateIP }}:9200'
                  x_forwarded_for_reject_not_present: true
                  x_forwarded_for_hop_skips: "1"
    expect:
      outcome: ok
      outputs:
        http_addr: { vault-1: "http://127.0.0.1:8300", vault-2: "https://10.0.0.2:9200" }
        rpc_address: { vault-1: "[fd00::1]:443", vault-2: "10.0.0.2:9201" }
        join_addr: { vault-1: "https://[fd00::1]:443" }
        cert: { vault-1: /c, vault-2: null }
        forwarded_for: { vault-1: null, vault-2: "127.0.0.1,127.0.0.1" }

  - name: with settings that cannot be read, an empty folder proves nothing
    world: { vault-1: { facts: { settings *: &broken { error: "a.hcl, line 3: expected }" }, raft_log *: {} } } }
    expect: { outcome: ok, outputs: { has_data: { vault-1: null }, unread: { vault-1: "a.hcl*" } } }

  - name: the inventory names the folder where the settings cannot be read
    inventory: { "vault-[1:3]": { groups: [vault_servers], vars: { vault_data_dir: /data } } }
    world: { vault-1: { facts: { settings *: *broken } } }
    expect: { outcome: ok, outputs: { has_data: { vault-1: true }, unread: { vault-1: null } } }

  - name: a node-id of several lines is broken
    world: { vault-1: { commands: { "*/node-id *": { stdout: "damaged\ndamaged\n" } } } }
    expect: { outcome: ok, outputs: { broken_id: { vault-1: true, vault-2: false } } }
