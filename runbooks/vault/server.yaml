runbook: vault/server
title: Read the settings of Vault servers
description: |
  Reads how Vault runs on each host: from its process or service, its settings and variables, its Raft data, and its
  API. It needs no token. What the inventory says counts more. The other runbooks of this folder begin with it.
owner: platform-team
risk: read-only
applies_to: { group: vault_servers }

params:
  hosts: { type: hosts, default: vault_servers }
  table: { type: bool, default: true, description: Whether to show what was found }
  will_change: { type: bool, default: false, description: "Whether a recovery follows, which refuses some setups" }

vars:                          # from the inventory, else as read from the host, else as on the other servers
  vault_service: { type: string, optional: true, description: "The service that runs Vault, if it is not found" }
  vault_data_dir: { type: path, default: "{{outputs.read.found?.data_dir ?? outputs.usual.data_dir}}" }
  vault_log: { type: log, default: '{{outputs.read.found?.log ?? "/var/log/vault.log"}}' }
  vault_http_addr:
    type: string
    default: '{{outputs.read.found?.http_addr ?? "https://127.0.0.1:8200"}}'
    pattern: "(https?|unix)://.+"
    description: The address of its API on the host itself
  vault_ca: { type: path, optional: true, description: "The CA to check the certificate of that API with" }
  vault_tls_server_name: { type: string, optional: true, description: "The name in that certificate" }
  vault_client_cert: { type: path, optional: true, default: "{{outputs.read.found?.cert}}" }
  vault_client_key: { type: path, optional: true, default: "{{outputs.read.found?.key}}" }
  vault_rpc_address: { type: string, optional: true, description: "Its address for Raft, as HOST:PORT" }

defaults: { sudo: true }       # its process, settings and data belong to its own user

steps:
  - id: reach
    pick:
      up: { from: hosts, reachable: true, at_least: 0 }

  - id: read
    title: Read how Vault runs
    hosts: hosts
    when: host.name in targets.up
    gather:
      found:
        command: { script: server.sh, args: [ '{{vars.vault_service ?? "vault"}}', "{{host.address}}" ] }
        parse: json
        timeout: 1m

  - id: settled
    pick:
      settled: { from: hosts, where: not empty(outputs.read.found?.data_dir), at_least: 0 }

  - id: usual
    title: Use the settings of the other servers where one cannot be read
    set:
      service: '{{first(targets.settled.map(h => h.outputs.read.found))?.service ?? "vault"}}'
      data_dir: '{{first(targets.settled.map(h => h.outputs.read.found))?.data_dir ?? "/opt/vault/data"}}'
      api_port: '{{first(targets.settled.map(h => h.outputs.read.found))?.api_port ?? "8200"}}'
      rpc_port: '{{first(targets.settled.map(h => h.outputs.read.found))?.rpc_port ?? "8201"}}'

  - id: ports
    title: Do Vault and its seal's service listen?
    hosts: hosts
    when: (outputs.read.found?.running ?? false) or not empty(outputs.read.found?.seal_addr)
    gather:
      open:
        command:
          script: reach.sh
          args: [ "5", '{{vars.vault_http_addr.split("/")[2]}}', '{{outputs.read.found?.seal_port ?? ""}}' ]
        parse: json
        value: result.value.not_down
        timeout: 1m

  - id: api
    title: Ask Vault whether it is sealed or active
    hosts: hosts
    when:
      - outputs.read.found?.running ?? false
      - vars.vault_http_addr.split("/")[2] in (outputs.ports.open ?? []) or not vars.vault_http_addr.matches(":[0-9]")
    on_failure: continue       # one that hangs must not hide the others
    env:
      VAULT_ADDR: "{{vars.vault_http_addr}}"
      VAULT_CACERT: "{{vars.vault_ca}}"
      VAULT_SKIP_VERIFY: "{{empty(vars.vault_ca)}}"
      VAULT_TLS_SERVER_NAME: "{{vars.vault_tls_server_name}}"
      VAULT_CLIENT_CERT: "{{vars.vault_client_cert}}"
      VAULT_CLIENT_KEY: "{{vars.vault_client_key}}"
    gather:
      status: { http: { api: vault, path: /v1/sys/seal-status }, parse: json, timeout: 30s }
      leader:
        http: { api: vault, path: /v1/sys/leader, ok_status: [ 200, 500, 503 ] }
        parse: json
        timeout: 30s

  - id: disk
    title: Read its Raft data
    hosts: hosts
    when: host.name in targets.up
    env: { RAFT_DIR: "{{vars.vault_data_dir}}/raft", RAFT_STATE: "{{vars.vault_data_dir}}/vault.db" }
    gather:
      raft: { command: { script: raft.sh }, parse: json, timeout: 1m }
      files: { command: { script: files.sh }, parse: json, timeout: 1m }

  - id: seal-token
    title: Read the token of its transit seal
    hosts: hosts
    when: not empty(outputs.read.found?.seal_addr)
    sensitive: true
    gather:
      token:
        command: { script: server.sh, args: [ '{{vars.vault_service ?? "vault"}}', "{{host.address}}", token ] }
        timeout: 1m

  - id: seal
    title: Ask the seal's service
    why: It shows a mount only if it is unsealed, and the token is valid and may use something there.
    hosts: hosts
    when: (outputs.read.found?.seal_port ?? "none") in (outputs.ports.open ?? [])
    on_failure: continue
    env:
      VAULT_ADDR: "{{outputs.read.found?.seal_addr}}"
      VAULT_TOKEN: "{{outputs.seal-token.token}}"
      VAULT_NAMESPACE: "{{outputs.read.found?.seal_namespace}}"
      VAULT_CACERT: "{{outputs.read.found?.seal_ca}}"
      VAULT_SKIP_VERIFY: "{{outputs.read.found?.seal_skip_verify}}"
      VAULT_TLS_SERVER_NAME: "{{outputs.read.found?.seal_server_name}}"
      VAULT_CLIENT_CERT: "{{outputs.read.found?.seal_cert}}"
      VAULT_CLIENT_KEY: "{{outputs.read.found?.seal_key}}"
    gather:
      status:
        http: { api: vault, path: '/v1/sys/internal/ui/mounts/{{url_path(outputs.read.found?.seal_mount ?? "")}}' }
        value: result.status
        timeout: 30s

  - id: own
    title: Keep what each server says of itself
    hosts: hosts
    when: host.name in targets.up
    set:
      status: '{{null if outcomes.api == "failed" else outputs.api.status}}'
      leader: '{{null if outcomes.api == "failed" else outputs.api.leader}}'
      seal: '{{0 if outcomes.seal == "failed" else outputs.seal.status ?? 0}}'
      id: "{{outputs.read.found?.node_id ?? outputs.disk.files?.node_id}}"
      address: >-
        {{null if empty(outputs.read.found?.address)
        else concat(outputs.read.found.address, ":", outputs.read.found.rpc_port)}}
      listed: >-
        {{(outputs.disk.raft?.servers ?? [])
        .find(s => s.id == (outputs.read.found?.node_id ?? outputs.disk.files?.node_id ?? ""))?.address}}

  - id: names
    title: Resolve the names in the Raft configuration
    hosts: hosts
    when:
      - not empty(outputs.disk.raft?.servers)
      - len(targets.up) < len(targets.hosts) or outputs.own.listed != outputs.own.address
    gather:
      servers:
        command:
          script: resolve.sh
          args:
            - '{{outputs.own.address ?? ""}}'
            - '{{(outputs.disk.raft?.servers ?? []).map(s => s.address).join(" ")}}'
        parse: table
        timeout: 1m

  - id: newest
    pick:
      informed:
        from: hosts
        where: not empty(outputs.names.servers)
        highest: [ outputs.disk.raft?.term ?? 0, outputs.disk.raft?.index ?? 0 ]
        at_least: 0

  - id: cluster
    set:
      names: "{{first(targets.informed.map(h => h.outputs.names.servers)) ?? []}}"
      servers: "{{first(targets.informed.map(h => h.outputs.disk.raft))?.servers ?? []}}"

  - id: place
    title: Find the address of each server
    hosts: hosts
    run_on: controller         # also for those that cannot be reached
    sudo: false
    steps:
      - id: raft
        set:                   # Raft's own spelling counts where it means the same place
          address: >-
            {{vars.vault_rpc_address
            ?? (outputs.own.listed
            if (outputs.names.servers ?? []).any(s => s.address == outputs.own.listed and s.own == "yes") else null)
            ?? outputs.own.address
            ?? outputs.own.listed
            ?? outputs.cluster.names.find(s => host.address in [s.ip, s.host]
            or host.name in [s.host, s.short])?.address
            ?? (null if host.name in targets.up else outputs.cluster.servers.find(s => s.id == host.name)?.address)
            ?? concat(concat("[", host.address, "]") if host.address.contains(":") else host.address,
            ":", outputs.read.found?.rpc_port ?? outputs.usual.rpc_port)}}

  - id: table
    title: Show the result
    when: params.table
    note: |
      {{pad("server", 14)}}{{pad("Vault", 9)}}{{pad("seal", 9)}}{{pad("service", 10)}}{{pad("data", 20)
        }}{{pad("API", 24)}}{{pad("Raft", 20)}}node ID
      {{#each targets.hosts}}
      {{pad(name, 14)}}{{pad(outputs.own.status?.version ?? "?", 9)}}{{pad(outputs.read.found?.seal ?? "?", 9)
        }}{{pad(outputs.read.found?.service ?? "?", 10)}}{{pad(vars.vault_data_dir, 20)
        }}{{pad(vars.vault_http_addr, 24)}}{{pad(outputs.raft.address, 20)}}{{outputs.own.id ?? "?"}}
      {{/each}}

  - id: supported
    title: Can refloat recover this setup?
    when: params.will_change
    require:
      - every: { hosts: hosts, that: empty(outputs.read.found?.foreign) }
        message: >-
          {{unique(targets.hosts.map(h => h.outputs.read.found?.foreign).filter(f => f != null)).join(" and ")}} is in
          charge of Vault; these runbooks need it as a service of the host, so recover it there
      - every:
          hosts: hosts
          that: (outputs.own.status?.storage_type ?? outputs.read.found?.storage ?? "raft") == "raft"
        message: Vault does not use Raft storage; recover its storage, and unseal it with `vault operator unseal`
      - every: { hosts: hosts, that: not (outputs.own.status?.migration ?? false) }
        message: a seal migration is under way; finish it with `vault operator unseal -migrate`

outputs:
  service: outputs.read.found?.service ?? vars.vault_service ?? outputs.usual.service
  manager: outputs.read.found?.manager   # null: no service starts or stops it
  foreign: outputs.read.found?.foreign
  running: outputs.read.found?.running ?? false
  age: outputs.read.found?.age ?? 0
  user: outputs.read.found?.user ?? outputs.disk.files?.owner ?? "vault"
  log: vars.vault_log
  storage: outputs.own.status?.storage_type ?? outputs.read.found?.storage
  data_dir: vars.vault_data_dir
  raft_dir: concat(vars.vault_data_dir, "/raft")
  has_data: >-
    true if (outputs.disk.files?.has_data ?? false)
    else false if host.name in targets.up and (host.name in targets.settled or empty(outputs.read.found?.manager)
    or vars.vault_data_dir != outputs.usual.data_dir)
    else null
  pending: outputs.disk.files?.pending ?? false
  raft: outputs.disk.raft
  node_id: outputs.own.id
  broken_id: outputs.disk.files?.broken_id ?? false
  cluster: "null"              # only an unsealed server knows the name, which is generated by default
  rpc_address: outputs.raft.address
  own_rpc_address: outputs.own.address
  api_port: outputs.read.found?.api_port ?? outputs.usual.api_port
  join_addr: >-
    outputs.read.found?.api_addr ?? concat(first(vars.vault_http_addr.split(":")), "://",
    outputs.raft.address.split(":")[:-1].join(":"), ":", outputs.read.found?.api_port ?? outputs.usual.api_port)
  http_addr: vars.vault_http_addr
  ca: vars.vault_ca
  tls_server_name: vars.vault_tls_server_name
  cert: vars.vault_client_cert
  key: vars.vault_client_key
  certificate: outputs.read.found?.certificate
  status: outputs.own.status
  unsealed: not (outputs.own.status?.sealed ?? true)
  active: outputs.own.leader?.is_self ?? false
  committed: outputs.own.leader?.raft_committed_index
  seal: outputs.own.status?.type ?? outputs.read.found?.seal ?? "shamir"
  seal_trouble: >-
    null if empty(outputs.read.found?.seal_addr) or outputs.own.seal == 200
    else concat("the seal's service at ", outputs.read.found.seal_addr,
    " does not answer" if outputs.own.seal == 0
    else " refuses the seal's token" if outputs.own.seal == 403
    else " is sealed" if outputs.own.seal == 503
    else concat(" answers with status ", outputs.own.seal))
