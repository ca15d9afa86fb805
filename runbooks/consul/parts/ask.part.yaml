part: consul/ask
description: |
  Gives the step `quorum` for a start of the servers `left`. Without a leader, it first starts each one alone whose log
  cannot be read, asks for its last entry, and stops it again. `may.elect` says whether enough of them would run.
needs: { parts: [ consul/read-links ], params: [ left ] }

steps:
  - id: chosen
    hosts: servers
    run_on: controller
    steps:
      - id: mended             # only the next start tells whether the reason of a crash is gone
        set: { obstacle: '{{null if outputs.links.obstacle == "crash" else outputs.links.obstacle}}' }

  - id: before
    title: Compare the servers
    quorum:
      product: Consul
      servers: "{{targets.servers.map(h => h.outputs.reading.merge(h.outputs.links).merge(h.outputs.mended))}}"
      moved_votes: always
      can_ask: true
      only: "{{targets.left.map(h => h.name)}}"

  - id: to-ask
    pick:
      speakers: { from: up, where: host.name in outputs.before.are.led, at_least: 0 }
      halted: { from: up, where: host.name in outputs.before.ask.stop, at_least: 0 }
      unknown: { from: up, where: host.name in outputs.before.ask.hosts, at_least: 0 }

  - id: halt
    title: Stop the servers that run, so that nobody is elected meanwhile
    hosts: halted
    service: &stop { name: "{{outputs.server.service}}", state: stopped, kill_after: 2s }

  - id: too-old
    title: Let the servers start that were off for over a week
    why: Consul refuses that, lest old data meet a newer cluster. Without a leader, there is none.
    hosts: left
    when: [ empty(targets.speakers), outputs.state.cause == "too_old" ]
    steps:
      - { id: stop, service: *stop }
      - id: last-seen
        move:
          from: "{{outputs.server.data_dir}}/server_metadata.json"
          to: "{{outputs.server.data_dir}}/server_metadata.json.before-{{run.id}}"

  - id: ask
    title: Start each server alone whose log cannot be read, and ask it
    hosts: unknown
    rolling: 1
    steps:
      - id: wake
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        watch:
          log: "{{outputs.server.log}}"
          within: 2m
          until: { http: { api: consul, path: /v1/status/leader }, message: Consul does not answer }
          never: [ { line: Error starting agent }, { line: "panic: " } ]
      - id: asked
        env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}" }
        gather: { log: { command: { script: raft.sh }, parse: json, timeout: 1m } }
      - { id: rest, service: *stop }

  - id: again
    hosts: servers
    run_on: controller
    steps:
      - id: anew
        set:
          state: '{{"stopped" if host.name in targets.halted else outputs.reading.state}}'
          log: "{{outputs.asked.log if host.name in targets.unknown else outputs.reading.log}}"

  - id: quorum
    title: Choose the order of the starts
    quorum:
      product: Consul
      servers: >-
        {{targets.servers.map(h => h.outputs.reading.merge(h.outputs.links).merge(h.outputs.mended)
        .merge(h.outputs.anew))}}
      moved_votes: always
      only: "{{union(targets.left.map(h => h.name), outputs.before.ask.stop)}}"

  - id: starters
    pick:
      electors: { from: up, where: host.name in outputs.quorum.are.electors, at_least: 0 }
      overruled:
        from: left
        where:
          - host.name in union(outputs.quorum.start.backup, outputs.quorum.join.backup, outputs.quorum.are.unknown)
          - outputs.anew.state == "stopped"
        at_least: 0
      misplaced: { from: left, where: host.name in outputs.quorum.readdress.hosts, at_least: 0 }

  - id: may
    set:                       # copies that are still unknown may do
      elect: >-
        {{not empty(targets.electors) or not empty(targets.misplaced) or (not empty(outputs.quorum.are.unknown)
        and len(union(outputs.quorum.start.hosts, targets.up.filter(h => h.outputs.anew.state == "running")
        .map(h => h.name))) >= outputs.quorum.majority)}}

  - id: keep-running
    title: Leave the newest copy running, where it cannot be read otherwise
    why: Too few servers are there to elect it, and consul/quorum-loss must compare it.
    hosts: [ unknown, halted ]
    when: [ not outputs.may.elect, host.name == outputs.quorum.newest ]
    service: { name: "{{outputs.server.service}}", state: started, wait: false }
