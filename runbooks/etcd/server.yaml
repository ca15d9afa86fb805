runbook: etcd/server
title: Read the settings of etcd members
description: |
  Reads how etcd runs on each host: from its process, or else from its service, with the flags, variables and files
  that these name. What the inventory says counts more. The other runbooks of this folder begin with it.
owner: platform-team
risk: read-only
applies_to: { group: etcd }

params:
  hosts: { type: hosts, default: etcd }
  table: { type: bool, default: true, description: Whether to show what was found }

vars:                          # each is read from the host, unless the inventory sets it
  etcd_service: { type: string, optional: true, description: The service that runs etcd }
  etcd_name: { type: string, optional: true, description: Its name in `etcdctl member list` }
  etcd_data: { type: path, optional: true, description: The folder of its data }
  client_url: { type: string, optional: true, description: Where a client on the host itself gets in }
  peer_url: { type: string, optional: true, description: Where the other members reach it }
  etcd_ca: { type: path, optional: true, description: The CA of its certificate }
  etcd_cert: { type: path, optional: true, description: A client certificate on the host }
  etcd_key: { type: path, optional: true, description: The key of `etcd_cert` }

steps:
  - id: reach
    pick:
      up: { from: hosts, reachable: true, at_least: 0 }

  - id: read
    title: Read how etcd runs
    hosts: hosts
    when: host.name in targets.up   # of a host that is down, only the inventory is known
    sudo: true
    gather:
      found:
        command: { script: server.sh, args: [ '{{vars.etcd_service ?? ""}}', '{{vars.etcd_data ?? ""}}' ] }
        parse: json
        timeout: 1m

  - id: table
    title: Show the result
    hosts: up
    when: params.table
    note: >-
      {{#if not empty(outputs.read.found?.problem)}}refloat leaves etcd alone here: {{outputs.read.found?.problem}}.
      {{else}}etcd {{outputs.read.found?.version}} {{"runs" if outputs.read.found?.running else "is stopped"}}:
      member {{vars.etcd_name ?? outputs.read.found?.name}}, service {{outputs.read.found?.service}},
      user {{outputs.read.found?.user}}, data in {{outputs.read.found?.data_dir}},
      peers at {{vars.peer_url ?? outputs.read.found?.peer_url}},
      clients at {{vars.client_url ?? outputs.read.found?.client_url}}.{{/if}}

outputs:
  problem: outputs.read.found?.problem
  running: outputs.read.found?.running ?? false
  version: outputs.read.found?.version
  service: outputs.read.found?.service ?? vars.etcd_service ?? ""
  user: outputs.read.found?.user ?? "etcd"
  path: outputs.read.found?.path
  log: outputs.read.found?.log ?? ""
  name: vars.etcd_name ?? outputs.read.found?.name ?? host.name
  data_dir: outputs.read.found?.data_dir ?? vars.etcd_data ?? ""
  wal_dir: outputs.read.found?.wal_dir ?? ""
  quota: outputs.read.found?.quota ?? -1
  addresses: outputs.read.found?.addresses ?? [host.address]
  peer_url: vars.peer_url ?? outputs.read.found?.peer_url ?? concat("http://", host.address, ":2380")
  peer_flags: outputs.read.found?.peer_flags ?? ""
  client_url: vars.client_url ?? outputs.read.found?.client_url
  advertised: outputs.read.found?.advertised ?? ""
  ca: vars.etcd_ca ?? outputs.read.found?.server_cert   # a client may trust the very certificate
  cert: vars.etcd_cert ?? outputs.read.found?.cert
  key: vars.etcd_key ?? outputs.read.found?.key
  certificates: '[outputs.read.found?.server_cert ?? "", outputs.read.found?.peer_cert ?? ""]'
