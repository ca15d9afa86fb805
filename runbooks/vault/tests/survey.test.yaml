test: vault/survey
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
      blocked.sh *: { stdout: "false" }
      given.sh *: { stdout: hvs.seal-token }
  vault-1:
    facts:
      settings *:
        launch: { running: true, supervisor: systemd }
        values: { node_id: v1, cluster_addr: "https://10.0.0.1:8201", data_dir: /data }
    http:
      https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true, leader_address: v1, raft_committed_index: 50 } }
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
  - name: all is well
    expect: { outcome: ok, outputs: { state: healthy } }

  - name: a standby is sealed
    world:
      vault-2: &sealed
        http:
          https://127.0.0.1:8200/v1/sys/seal-status:
            json: { type: shamir, initialized: true, sealed: true, t: 3, progress: 0 }
          https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} }
    expect: { outcome: ok, outputs: { state: degraded, to_unseal: [ vault-2 ], to_rejoin: [] } }

  - name: a standby does not get the writes
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { raft_committed_index: 49 } } } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { catching_up: "vault-2 *" } } }

  - name: a standby does not reach the active server
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/health: { status: 474 } } } }
    expect: { outcome: ok, outputs: { state: degraded } }

  - name: a server hangs
    mode: check
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/seal-status: { unasked: timed out } } } }
    expect: { outcome: ok }

  - name: an audit device blocks all requests
    world:
      vault-1:
        http: { https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 500 } }
        facts: { last_exit *: { failed: false, errors: [ "core: failed to audit request: no sink can write" ] } }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_fail: "*audit*" } } }

  - name: two volumes are not mounted
    world:
      "vault-[1:2]":
        http: { https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} } }
        facts: { raft_log *: { unmounted: /data } }
    expect: { outcome: ok, outputs: { state: outage, force: false, causes: { not_mounted: "*vault-1, vault-2*" } } }

  - name: a disk is full
    world:
      vault-2:
        facts: { volume *: { free_bytes: 0 } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { disk_full: "*vault-2*" } } }

  - name: the active server is the only one with disk space
    world:
      "vault-[2:3]":
        facts: { volume *: { free_bytes: 0 } }
    expect: { outcome: ok, outputs: { state: unknown, force: false } }

  - name: the seal's service is down while Vault works
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values:
              node_id: v2
              cluster_addr: "https://10.0.0.2:8201"
              data_dir: /data
              seals: [ { label: transit } ]
              address: "http://127.0.0.1:8100"
              mount: transit/
              token: hvs.seal-token
        commands:
          reach.sh 5 *: { stdout: '{ "not_down": [ "127.0.0.1:8200" ] }' }
    expect: { outcome: ok, outputs: { state: degraded, causes: { seal: "*does not answer*" } } }

  - name: all are sealed
    world: { vault-1: *sealed, vault-2: *sealed, vault-3: *sealed }
    expect: { outcome: ok, outputs: { state: outage, to_unseal: [ vault-1, vault-2, vault-3 ], force: false } }

  - name: one is sealed, one is wiped, and one is silent
    world:
      vault-1: { unreachable: true }
      vault-2: *sealed
      vault-3: { facts: { raft_log *: {} } }
    expect:
      outcome: ok
      outputs: { state: outage, to_unseal: [], force: true, survivors: [ vault-2 ], lost: [ vault-1, vault-3 ] }

  - name: only SSH does not reach the other two
    world:
      "vault-[1:2]": { unreachable: true }
      vault-3: { commands: { reach.sh 3 *: { stdout: '{ "open": [ "10.0.0.1:8200" ], "silent": [] }' } } }
    expect: { outcome: ok, outputs: { state: degraded, force: false, causes: { silent: "*repair SSH*" } } }

  - name: a lost majority has returned
    world:
      vault-1:
        facts: &recovered
          raft_log *:
            term: 4
            index: 45
            since: 1
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
      vault-2: *sealed
      vault-3: *sealed
    expect:
      outcome: ok
      outputs: { state: degraded, to_unseal: [], to_rejoin: [], causes: { stale: "*vault-2*", newer_data: "vault-2*" } }

  - name: it has unsealed itself, and the survivor no longer leads
    world:
      vault-1: { facts: *recovered, http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } } } }
      vault-2: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true } } } }
    expect:
      outcome: ok
      outputs: { state: degraded, to_rejoin: [], force: false, causes: { two_leaders: "*serves from vault-2*" } }

  - name: it has unsealed itself, and both sides take writes
    world:
      vault-1: { facts: *recovered }
      vault-2: { http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: true } } } }
    expect: { outputs: { state: outage, force: false, causes: { two_leaders: "*vault-1, vault-2 can take writes*" } } }

  - name: a standby has a new address
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v2, cluster_addr: "https://10.0.1.2:8201", data_dir: /data }
    expect: { outcome: ok, outputs: { state: degraded, to_rejoin: [ vault-2 ], outsiders: [] } }

  - name: Raft has a server that the inventory lacks
    params: { servers: "vault-[1:2]" }
    expect: { outcome: ok, outputs: { state: degraded, gone: [ { id: v3 } ] } }

  - name: a standby answers 429, and knows no active server
    world: { vault-2: { http: { https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 503 } } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { catching_up: "vault-2 *" } } }

  - name: the listeners take requests only from a proxy
    world:
      "vault-[1:3]":
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: &refused { status: 400, json: { errors: [ not authorized ] } }
          https://127.0.0.1:8200/v1/sys/leader: *refused
    expect: { outcome: ok, outputs: { state: unknown, to_unseal: [], causes: { api_refuses: "*not authorized*" } } }

  - name: two logs cannot be read, so nothing is forced
    world:
      "vault-[1:2]":
        http: &down { https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} } }
        facts: { raft_log *: { error: input/output error } }
    expect:
      outcome: ok
      outputs: { force: false, damaged: [], causes: { unread: "*vault-1, vault-2*input/output error*", no_data: "" } }

  - name: a log that cannot be read is not replaced, whatever Vault says
    world:
      vault-2:
        http: { https://127.0.0.1:8200/v1/sys/seal-status: { json: { initialized: false, sealed: true } } }
        facts: { raft_log *: { error: input/output error } }
    expect: { outcome: ok, outputs: { state: degraded, to_rejoin: [] } }

  - name: the settings of a server cannot be read
    world: { vault-2: { http: *down, facts: { settings *: { error: "a.hcl: permission denied" }, raft_log *: {} } } }
    expect:
      outcome: ok
      outputs: { to_rejoin: [], causes: { unread: "*a.hcl: permission denied*", not_installed: "" } }

  - name: the last start has failed
    world:
      vault-2:
        facts:
          settings *: &stopped
            launch: { supervisor: systemd, user: vault }
            values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
          last_exit *: { failed: true, reason: disable_mlock must be configured }
    expect: { outcome: ok, outputs: { to_unseal: [], causes: { crash: "*vault-2*" } } }

  - name: its files have changed since the last start failed
    world:
      vault-2:
        facts: { settings *: *stopped, last_exit *: &denied { failed: true, reason: permission denied, age_seconds: 60 } }
        commands: { unchanged.sh *: { stdout: "5" } }
    expect: { outcome: ok, outputs: { to_unseal: [ vault-2 ], causes: { crash: "" } } }

  - name: nothing has changed since the last start failed
    world:
      vault-2: { facts: { settings *: *stopped, last_exit *: *denied }, commands: { unchanged.sh *: { stdout: "61" } } }
    expect: { outcome: ok, outputs: { to_unseal: [], causes: { crash: "*vault-2*" } } }

  - name: it failed on a disk that has room again
    world:
      vault-2:
        facts: { settings *: *stopped, last_exit *: { failed: true, reason: "write: no space left on device" } }
    expect:
      outcome: ok
      outputs: { to_unseal: [ vault-2 ], causes: { crash: "" }, hosts: [ {}, { why: "its last start: *" }, {} ] }

  - name: it failed on data that was moved aside since
    world:
      vault-2:
        facts: { settings *: *stopped, raft_log *: {}, last_exit *: { failed: true, reason: "panic: bad freelist" } }
    expect: { outcome: ok, outputs: { to_rejoin: [ vault-2 ], causes: { crash: "" } } }

  - name: its user cannot read a file
    world: { vault-2: { facts: { settings *: *stopped, volume *: { denied: /data/raft/raft.db } } } }
    expect:
      outcome: ok
      outputs:
        to_unseal: []
        to_rejoin: []
        causes: { file_access: "*vault-2*" }
        hosts: [ {}, { why: vault cannot read /data/raft/raft.db }, {} ]

  - name: a certificate has expired
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v2, data_dir: /data, listeners: [ tls_cert_file: /tls.pem ] }
          certificate *: { expired: true, not_after: "2020-01-01T00:00:00Z" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { certificate_expired: "*vault-2*" } } }

  - name: the certificate was renewed, and Vault still serves the old one
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v2, data_dir: /data, listeners: [ tls_cert_file: /tls.pem ] }
          certificate /tls.pem: { expired: false }
          certificate 127.0.0.1:8200: { expired: true, not_after: "2020-01-01T00:00:00Z" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { certificate_expired: "*vault-2*" } } }

  - name: the settings name a port that cannot be
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: false, supervisor: systemd }
            values: { node_id: v2, data_dir: /data, listeners: [ { address: "0.0.0.0:82000", tls_cert_file: /tls.pem } ] }
          certificate *: { expired: false }
          last_exit *: { failed: true, reason: "address 82000: invalid port" }
    expect: { outcome: ok, outputs: { state: degraded, causes: { crash: "*vault-2*" } } }

  - name: the disk of the active server hangs
    world:
      vault-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, pid: 7 }
            values: { node_id: v1, data_dir: /data }
        commands: { blocked.sh *: { stdout: "true" } }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_hang: "*vault-1*" } } }

  - name: a firewall drops the requests of other hosts
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v2, data_dir: /data, listeners: [ address: "0.0.0.0:8200" ] }
      vault-3: { commands: { reach.sh 3 *: { stdout: '{ "open": [ "10.0.0.2:8201" ] }' } } }
    expect: { outcome: ok, outputs: { state: degraded, causes: { requests_fail: "*10.0.0.2:8200*firewall*" } } }

  - name: a firewall rejects the cluster port
    world:
      "vault-[1:3]":
        http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } } }
        commands:
          reach.sh 3 *: { stdout: '{ "refused": [ "10.0.0.1:8201", "10.0.0.2:8201", "10.0.0.3:8201" ] }' }
    expect: { outcome: ok, outputs: { state: outage, force: false, causes: { partition: "*vault-2*", election: "" } } }

  - name: a server is meant not to vote
    world:
      "vault-[1:3]":
        facts:
          raft_log *:
            term: 3
            index: 50
            servers:
              - { id: v1, address: "10.0.0.1:8201", voter: true }
              - { id: v2, address: "10.0.0.2:8201", voter: true }
              - { id: v3, address: "10.0.0.3:8201", voter: false }
      vault-3:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd }
            values: { node_id: v3, data_dir: /data, observer: true }
    expect: { outcome: ok, outputs: { state: healthy } }

  - name: the group has a server of another cluster
    inventory: { vault-4: { groups: [vault_servers], address: 10.0.0.4 } }
    world:
      "vault-[1:2]": { unreachable: true }
      vault-3: *sealed
      vault-4:
        facts:
          settings *: { launch: { running: true, supervisor: systemd }, values: { node_id: w1, data_dir: /data } }
          raft_log *:
            term: 9
            index: 900
            servers:
              - { id: w1, address: "10.0.0.4:8201", voter: true }
              - { id: w2, address: "10.0.9.2:8201", voter: true }
    expect:
      outcome: ok
      outputs: { force: true, lost: [ vault-1, vault-2 ], voting: [ vault-3, vault-1, vault-2 ] }

  - name: Consul keeps the data
    world:
      vault_servers: { http: { http://127.0.0.1:8500/v1/status/leader: { json: "10.0.0.1:8300" } } }
      "vault-[1:3]": &on-consul
        facts:
          settings *: { launch: { running: true, supervisor: systemd }, values: { storages: [ label: consul ] } }
          raft_log *: {}
    expect: { outcome: ok, outputs: { state: healthy, waits_for: [], causes: { unread: "" } } }

  - name: Consul keeps the data, and a server is sealed
    world:
      "vault-[1:3]": *on-consul
      vault-2: *sealed
      vault_servers: { http: { http://127.0.0.1:8500/v1/status/leader: { json: "10.0.0.1:8300" } } }
    expect: { outcome: ok, outputs: { state: degraded, to_unseal: [ vault-2 ], unseal_loses: "", waits_for: [] } }

  - name: Consul keeps the data, and has no leader
    world:
      vault-2: *sealed
      "vault-[1:3]":
        <<: *on-consul
        http:
          https://127.0.0.1:8200/v1/sys/leader: { status: 500, json: {} }
          https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 500 }
          http://127.0.0.1:8500/v1/status/leader: { json: "" }
    expect:
      outcome: ok
      outputs: { state: outage, to_unseal: [], waits_for: [ consul/survey ], causes: { waits_for: "*Consul first*" } }

  - name: Consul has no leader, and Vault still answers from its memory
    world: { "vault-[1:3]": { <<: *on-consul, http: { http://127.0.0.1:8500/v1/status/leader: { json: "" } } } }
    expect: { outcome: ok, outputs: { state: outage, waits_for: [ consul/survey ] } }

  - name: Consul will soon free the lock of a stopped server
    world:
      "vault-[2:3]": &waits-for-lock
        <<: *on-consul
        http:
          https://127.0.0.1:8200/v1/sys/leader:
            json: { is_self: false, leader_address: v1, leader_cluster_address: "https://10.0.0.1:8201" }
          https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 500 }
          http://127.0.0.1:8500/v1/status/leader: { json: "10.0.0.1:8300" }
      vault-1:
        services: { vault: stopped }
        facts:
          settings *: &had-lock
            launch: { supervisor: systemd, user: vault }
            values: { storages: [ label: consul ], cluster_addr: "https://10.0.0.1:8201" }
          last_exit *: { failed: false, age_seconds: 20 }
    expect: { outputs: { state: outage, causes: { election: "*which vault-1 had last*within 40 s*" } } }

  - name: the lock stays long after its server has stopped
    world:
      "vault-[2:3]": *waits-for-lock
      vault-1: &long-gone
        services: { vault: stopped }
        facts: { settings *: *had-lock, last_exit *: { failed: false, age_seconds: 300 } }
    expect: { outputs: { causes: { election: "", not_serving: "*no active server for 5 min*will not help*" } } }

  - name: the lock gets its time anew once Consul is back
    world:
      "vault-[2:3]":
        <<: *waits-for-lock
        facts:
          settings *: { launch: { running: true, supervisor: systemd }, values: { storages: [ label: consul ] } }
          last_exit *:
            groups:
              - text: "failed to acquire lock: Unexpected response code: 500 (No cluster leader)"
                count: 20
                first_seconds: 290
                last_seconds: 10
                is_warning: false
      vault-1: *long-gone
    expect: { outputs: { causes: { election: "*within 50 s*", not_serving: "" } } }

  - name: nothing tells when the holder of the lock was lost
    world:
      "vault-[2:3]": *waits-for-lock
      vault-1: { unreachable: true }
    expect: { outputs: { causes: { election: "*cannot tell since when*another 60 s*" } } }

  - name: a restore beside a sound snapshot says why it discards data
    world:
      "vault-[1:2]": { unreachable: true }
      vault-3:
        services: { vault: stopped }
        facts:
          settings *:
            launch: { supervisor: systemd, user: vault }
            values: { node_id: v3, cluster_addr: "https://10.0.0.3:8201", data_dir: /data }
          raft_log *:
            state: damaged
            damage: a page is torn
            floor:
              term: 3
              index: 45
              servers:
                - { id: v1, address: "10.0.0.1:8201", voter: true }
                - { id: v2, address: "10.0.0.2:8201", voter: true }
                - { id: v3, address: "10.0.0.3:8201", voter: true }
    expect:
      outputs: { force: true, ways: { restore: { recommended: true } }, causes: { damaged: "*discard_data=true*" } }

  - name: Consul has lost the data
    world:
      "vault-[1:3]":
        <<: *on-consul
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: { json: { initialized: false, sealed: true } }
          https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} }
          http://127.0.0.1:8500/v1/status/leader: { json: "10.0.0.1:8300" }
    expect: { outcome: ok, outputs: { state: outage, to_unseal: [], causes: { no_data: "*backup of Consul*" } } }

  - name: a wiped server was initialized anew, and all are sealed
    world:
      "vault-[1:3]": *sealed
      vault-3:
        facts:
          raft_log *: { term: 2, index: 30, since: 1, servers: [ { id: v3, address: "10.0.0.3:8201", voter: true } ] }
    expect: { outcome: ok, outputs: { causes: { stale: "", two_histories: "vault-3 *" } } }

  - name: a quota turns every request away
    world: { vault_servers: { http: { https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 429 } } } }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_fail: "*vault-1*" } } }

  - name: the active server has just started, and hangs
    mode: check
    world: { vault-1: { http: { https://127.0.0.1:8200/v1/sys/seal-status: { unasked: timed out } } } }
    expect: { outcome: ok, outputs: { to_unseal: [], causes: { no_answer: "*vault-1*" } } }

  - name: the active server hangs, and with it the requests through the others
    mode: check
    world:
      vault-1: { http: { https://127.0.0.1:8200/v1/sys/seal-status: { unasked: timed out } } }
      "vault-[2:3]": { http: { https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { unasked: timed out } } }
    expect: { outcome: ok, outputs: { causes: { no_answer: "*vault-1*", election: "" } } }

  - name: a sealed server is in a container
    world:
      vault-2:
        <<: *sealed
        facts:
          settings *:
            launch: { running: true, container: docker }
            values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
    expect: { outcome: ok, outputs: { state: degraded, to_unseal: [], causes: { unsupported: "*a container*" } } }

  - name: a server in a container works
    world:
      vault-2:
        facts:
          settings *:
            launch: { running: true, container: docker }
            values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
    expect: { outcome: ok, outputs: { state: healthy } }

  - name: each server that wins the election lacks the folder of an audit device
    world:
      "vault-[1:3]":
        http:
          https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } }
          https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 500 }
        facts: { last_exit *: { lines: [ "core: post-unseal setup failed: no audit table" ] } }
    expect: { outcome: ok, outputs: { state: outage, causes: { requests_fail: "*no audit table*", election: "" } } }

  - name: no server has data
    world:
      "vault-[1:3]":
        facts: { raft_log *: { index: 0 } }
        http:
          https://127.0.0.1:8200/v1/sys/seal-status: { json: { initialized: false, sealed: true } }
          https://127.0.0.1:8200/v1/sys/leader: { status: 503, json: {} }
    expect: { outcome: ok, outputs: { state: outage, causes: { no_data: "*vault/snapshot-restore*" } } }

  - name: a restore has not ended, so nobody is sent to unseal the empty Vault
    world: { "vault-[1:3]": *sealed, vault-1: { files: { /data/restoring.snap: x } } }
    expect: { outcome: ok, outputs: { to_unseal: [], causes: { interrupted: "A restore has not ended on vault-1*" } } }

  - name: a host of the group runs only an agent
    inventory: { web-1: { groups: [vault_servers], address: 10.0.0.9 } }
    world:
      web-1: &agent
        services: { vault: null }
        facts: { settings *: { launch: { found: false } }, launch *: { running: true }, raft_log *: { index: 0 } }
    expect: { outcome: ok, outputs: { state: healthy, to_rejoin: [] } }

  - name: a member that has only its agent left is not installed
    world: { vault-3: *agent }
    expect: { outcome: ok, outputs: { state: degraded, causes: { not_installed: "*vault-3*" } } }

  - name: a server took the keys and could not read its data
    world:
      vault-2: { <<: *sealed, files: { /data/raft/unseal-failed: "50 decryption failed" } }
    expect: { outcome: ok, outputs: { to_unseal: [], to_rejoin: [ vault-2 ], damaged: [ vault-2 ] } }

  - name: that is forgotten once its log has gone on
    world:
      vault-2: { <<: *sealed, files: { /data/raft/unseal-failed: "5 decryption failed" } }
    expect: { outcome: ok, outputs: { to_unseal: [ vault-2 ], damaged: [] } }

  - name: a server ends on data that it cannot read
    world:
      vault-2:
        services: { vault: stopped }
        facts:
          settings *:
            launch: { running: false, supervisor: systemd }
            values: { node_id: v2, cluster_addr: "https://10.0.0.2:8201", data_dir: /data }
          last_exit *: { failed: true, reason: "panic: assertion failed: Page expected to be: 5, but self identifies as 21" }
    expect: { outcome: ok, outputs: { to_rejoin: [ vault-2 ], causes: { crash: "" } } }

  - name: no server is active, and the disk of an unsealed one hangs
    world:
      vault-1:
        facts:
          settings *:
            launch: { running: true, supervisor: systemd, pid: 7 }
            values: { node_id: v1, data_dir: /data }
        commands: { blocked.sh *: { stdout: "true" } }
        http: { https://127.0.0.1:8200/v1/sys/leader: { json: { is_self: false } } }
      vault-2: *sealed
      vault-3: { http: { https://127.0.0.1:8200/v1/sys/internal/ui/mounts: { status: 503, json: {} } } }
    expect:
      outcome: ok
      outputs: { to_unseal: [ vault-2 ], causes: { requests_hang: "*vault-1*", requests_fail: "" } }
