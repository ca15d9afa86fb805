runbook: nomad/server
title: Read the settings of Nomad servers
description: |
  Reads how Nomad runs on each host: from its process or its service, and from the flags and files that these name. A
  host that cannot be reached is taken to be like the others. The other runbooks of this folder begin with it.
owner: platform-team
risk: read-only
applies_to: { group: nomad_servers }

params:
  hosts: { type: hosts, default: nomad_servers }
  table: { type: bool, default: true, description: Whether to show what was found }

vars:
  nomad_service: { type: string, default: nomad, description: The service to look at first }
  nomad_addr: { type: string, optional: true, description: "The URL of its API, as the host itself reaches it" }
  nomad_address: { type: string, optional: true, description: Its IP address for the other servers }

steps:
  - id: up
    pick:
      up: { from: hosts, reachable: true, at_least: 0 }

  - id: read
    title: Read how Nomad runs
    hosts: hosts
    when: host.name in targets.up
    sudo: true
    gather:
      found: { command: { script: server.sh, args: [ "{{vars.nomad_service}}" ] }, parse: json, timeout: 1m }

  - id: told
    pick:
      told: { from: up, where: not empty(outputs.read.found?.data_dir), at_least: 0 }
      informed: { from: told, highest: "len(outputs.read.found?.known ?? [])", at_least: 0 }

  - id: one-region
    title: Are they all in one region?
    require:
      that: len(unique(targets.told.map(h => h.outputs.read.found?.region))) <= 1
      message: "these servers are in several regions; name those of one: `-p servers=GROUP`"

  - id: others
    set:
      usual: "{{first(targets.informed.map(h => h.outputs.read.found))}}"

  - id: all
    hosts: hosts
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: own
        set:
          data_dir: '{{outputs.read.found?.data_dir ?? outputs.others.usual?.data_dir ?? "/opt/nomad/data/server"}}'
          rpc_port: '{{outputs.read.found?.rpc_port ?? outputs.others.usual?.rpc_port ?? "4647"}}'
          serf_port: '{{outputs.read.found?.serf_port ?? outputs.others.usual?.serf_port ?? "4648"}}'
          is_placed: "{{not empty(vars.nomad_address ?? outputs.read.found?.ip)}}"
          ip: >-
            {{vars.nomad_address ?? outputs.read.found?.ip ?? (outputs.others.usual?.known ?? [])
            .find(s => s.name.starts_with(concat(host.name, ".")))?.ip ?? host.address}}
      - id: place
        set:
          host: '{{concat("[", outputs.own.ip, "]") if outputs.own.ip.contains(":") else outputs.own.ip}}'

  - id: look
    title: Look for its data
    hosts: hosts
    when: host.name in targets.up
    sudo: true
    gather:
      data:
        command: |
          cd {{outputs.own.data_dir}}/raft 2>/dev/null && ls -d raft.db wal snapshots/* 2>/dev/null | wc -l || echo 0
        parse: int
        value: result.value > 0
        timeout: 1m

  - id: table
    title: Show the result
    when: params.table
    note: |
      {{pad("server", 12)}} {{pad("service", 12)}} {{pad("user", 8)}} {{pad("Raft", 18)}} {{pad("API", 24)}} data
      {{#each targets.told}}
      {{pad(name, 12)}} {{pad(outputs.read.found?.service ?? "?", 12)}} {{pad(outputs.read.found?.user ?? "?", 8)}} {{
        pad(concat(outputs.place.host, ":", outputs.own.rpc_port), 18)}} {{
        pad(vars.nomad_addr ?? outputs.read.found?.addr ?? "?", 24)}} {{outputs.own.data_dir}}
      {{/each}}

outputs:
  is_server: host.name in targets.told
  in_charge: outputs.read.found?.in_charge
  running: outputs.read.found?.running ?? false
  program: outputs.read.found?.program
  service: outputs.read.found?.service ?? outputs.others.usual?.service ?? vars.nomad_service
  user: outputs.read.found?.user ?? outputs.others.usual?.user ?? "root"
  log: outputs.read.found?.log ?? "journal:nomad.service"
  data_dir: outputs.own.data_dir   # the server's part of Nomad's data folder
  raft_dir: concat(outputs.own.data_dir, "/raft")
  has_data: >-
    true if (outputs.look.data ?? false)
    else false if host.name in targets.told
    or (host.name in targets.up and empty(outputs.read.found?.program) and empty(outputs.read.found?.in_charge))
    else null
  node_id: outputs.read.found?.node_id
  cluster: outputs.others.usual?.region
  rpc_address: concat(outputs.place.host, ":", outputs.own.rpc_port)
  own_rpc_address: concat(outputs.place.host, ":", outputs.own.rpc_port) if outputs.own.is_placed else null
  serf_address: concat(outputs.place.host, ":", outputs.own.serf_port)
  addr: vars.nomad_addr ?? outputs.read.found?.addr ?? "http://127.0.0.1:4646"
  ca: outputs.read.found?.ca
  cert: outputs.read.found?.cert
  key: outputs.read.found?.key
  tls_name: outputs.read.found?.tls_name
  acls: outputs.read.found?.acls ?? false
  bootstraps: outputs.read.found?.bootstraps ?? false
