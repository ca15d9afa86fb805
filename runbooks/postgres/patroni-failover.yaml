runbook: postgres/patroni-failover
title: Have Patroni promote the newest standby
description: |
  The primary has failed, and Patroni promotes no standby, as when all lag too much. This compares the copies, and runs
  `patronictl failover` for the one with the most WAL. Commits that no reachable standby has received are lost.
owner: dba
risk: destructive
applies_to: { group: postgres, at_least: 2 }
include: postgres/access
lock: "postgres-{{params.cluster}}"

params:
  primary: { type: host, of: servers, description: The primary that failed }
  discard_data:
    type: bool
    default: false
    description: Whether to go on although a reachable server may have newer data. That data stays on its disk
rehearse: { params: { primary: "servers[0]" } }

diagnose:
  survey: postgres/survey
  rank: force
  when: found.ways.patroni_failover.recommended
  left_out: "{{found.ways.patroni_failover.left_out}}"
  params: { primary: "{{found.failed}}", discard_data: "{{found.discard}}" }
  does: If {{found.failed}} cannot be brought back, have Patroni promote {{found.patroni.promote}}
  loses: commits of {{join(found.failover_loses)}} that {{found.patroni.promote}} never received
  loses_hosts: found.failover_loses

steps:
  - stage: Read the servers
    id: cluster                # refuses if a server in reach may have newer data, or Patroni is about to elect
    inspect: { system: postgres, require: patroni_failover, pick: [ up, silent, installed, candidate, followers, to_start ] }

  - stage: Check that it is safe
    id: primary-gone
    title: Is there no primary?
    when: outputs.cluster.in_charge
    symptom:
      - every:
          hosts: installed
          that: not result.value
          command: { script: control.sh, args: [ leads ] }
          parse: bool
          timeout: 1m
        message: a server is already a primary, and runs. If it hangs, stop it first
      - { that: outputs.cluster.needless == "", message: "{{outputs.cluster.needless}}" }
      - down:
          hosts: silent
          from: [ controller, up ]
          ports: [ "{{vars.pg_address ?? host.address}}:{{outputs.server.port}}" ]
        message: PostgreSQL answers on a host that SSH does not reach, and may be a primary. Repair SSH, or stop it

  - stage: Confirm
    id: agree
    title: Confirm the failover
    confirm: { message: "{{outputs.cluster.question}}", type: "{{targets.candidate.one.name}}" }

  - stage: Promote the newest standby
    id: still-newest
    inspect: { again: cluster, servers: "candidate:followers", require: promote }

  - id: start
    title: Start Patroni
    hosts: to_start
    still: primary-gone        # a confirmation can take minutes
    service: { name: "{{outputs.server.unit}}", state: started }

  - id: answers
    title: Wait until PostgreSQL runs
    hosts: to_start
    wait:
      within: 3m
      every: 1s
      progress: { command: { script: control.sh, args: [ progress ] }, parse: json }
      until:
        command: { script: control.sh, args: [ runs ] }
        parse: bool
        timeout: 1m
        that: result.value
        message: Patroni has not started PostgreSQL; its log says why

  - id: promote                # a Patroni that has just started may not have announced itself
    title: Promote the standby (patronictl failover)
    hosts: candidate
    timeout: 10m
    retry: { attempts: 10, delay: 5s }
    env: { PATRONICTL_CONFIG_FILE: "{{outputs.server.patroni?.settings}}" }
    run:                       # it also exits with 0 if Patroni refuses
      command: |
        said=$({{outputs.server.patroni?.ctl ?? "patronictl"}} failover {{outputs.server.patroni?.scope ?? ""}} \
          --candidate {{outputs.server.patroni?.name ?? ""}} --force 2>&1) || :
        case $said in *Successfully* | *'status unknown'*) ;; *) printf '%s\n' "$said" | grep -v '^[+|]' >&2 && exit 1 ;; esac
    done_when: { command: { script: control.sh, args: [ serves ] }, parse: bool, that: result.value }

  - id: leads
    title: Wait until it is the primary
    hosts: candidate
    wait:
      within: 5m
      every: 1s
      progress: { command: { script: control.sh, args: [ progress ] }, parse: json }
      until:
        command: { script: control.sh, args: [ serves ] }
        parse: bool
        timeout: 1m
        that: result.value
        message: Patroni has not made it the primary; its log says why

  - stage: Prove that PostgreSQL works
    id: prove
    hosts: candidate
    steps:
      - include: postgres/proof

outputs:
  primary: targets.candidate.one.name
  next: '"Patroni makes the standbys follow it; `refloat diagnose` says how to bring the other servers back"'
