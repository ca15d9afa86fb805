part: raft/give-up
description: Asks before a forced quorum, and fences the lost servers, now or when they come back.
needs: { steps: [ cluster, server, lost-quorum ], params: [ lost ], targets: [ newest, fenceable, in_pods ] }

params:
  unlisted: { type: list, default: [], description: The Raft addresses of lost servers that the inventory lacks }
  allow_outsider: { type: bool, default: false, description: Whether a lone survivor may have left the cluster }
  discard_data: { type: bool, default: false, description: Whether to fence lost servers whose data may be newer }
targets: { survivors: "servers:!lost" }

steps:
  - id: lost-answers
    title: Are the servers silent that cannot be fenced?
    require:
      down: &down { hosts: "lost:!fenceable:!in_pods", from: [ controller, survivors ],
        ports: [ "{{outputs.cluster.forced.ports[host.name]}}" ] }
      message: a lost server still answers, and cannot be fenced

  - stage: Confirm
    id: agree
    confirm: { loses: outputs.cluster.force.loses, message: "{{outputs.cluster.forced.question}}",
      type: "{{outputs.cluster.forced.word}}" }

  - { id: anew, when: not empty(outputs.cluster.forced.behind), inspect: { again: cluster, require: force } }
  - id: keeps-newest
    title: Are the lost servers still behind?
    require:
      every:
        hosts: fenceable
        when: host.name in outputs.cluster.forced.behind
        raft_log: "{{outputs.server.raft_dir}}"
        that:
          - host.name not in outputs.anew.force.gives_up
          - result.state != "read" or result.index <= outputs.cluster.forced.entries[host.name].index
      message: a lost server has taken writes since its data was compared; run this again

  - stage: Fence the lost servers
    id: fence-now
    why: A returning majority elects its own leader. Both sides then take writes, and one side's are lost.
    hosts: fenceable
    steps:
      - id: fence-service
        when: outputs.server.has_service
        still: [ lost-quorum, keeps-newest ]   # a confirmation can take minutes
        service: { name: "{{outputs.server.service}}", state: stopped, enabled: false, kill_after: 2s }
        verify: &ended { command: { script: agents.sh }, parse: json, that: empty(result.value), message: it runs on }
      - &aside
        id: fence-data
        for_each: outputs.server.raft_files
        move: { from: "{{item}}", to: "{{item}}.fenced-{{run.id}}" }
        done_when: { path: "{{item}}", that: not result.exists }
        backed_up: { path: "{{outputs.server.raft_dir}}.fenced-{{run.id}}" }

  - id: fence
    title: Fence the other lost servers when they come back
    why: The fence stops such a server, also if it votes. It asks again if writes would be lost.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - { id: now, inspect: { again: cluster, servers: survivors, require: fence, as: back } }
      - id: old
        when: outputs.now.late.due   # not if a later run has made it a member
        steps:
          - { id: has-written, when: &loses not empty(outputs.now.fence.loses), note: "{{outputs.now.late.question}}" }
          - { id: accept-fence, when: *loses, confirm: { loses: outputs.now.late.loses,
              message: Fence the server that is back? Clients lose the writes of its side. } }
          - id: leave
            title: &vote Take its vote
            why: Stopping a voter could cost the quorum. If it gets its vote again, it has to run once more.
            when: [ &rejoins not empty(outputs.now.late.client), outputs.back.has_service ]
            repeat: { at_most: 4, delay: 100ms, until: { that: outputs.forget.value, message: it keeps its vote } }
            steps:
              - { id: disable, when: not outputs.back.service.contains(":"),   # only a stop disables a container
                  service: { name: &service "{{outputs.back.service}}", enabled: false } }
              - { id: once-more, title: If it votes again, when: index > 0,
                  service: { name: *service, state: started, wait: false } }
              - &remove
                id: fence-vote
                title: *vote
                run_on: newest
                timeout: 20s
                retry: { attempts: 10, delay: 1s }   # it may join just after it was removed
                run: timeout 10 env {{words(outputs.now.late.client)}} {{words(outputs.now.late.remove)}} || true
                done_when: &removed
                  command: env {{words(outputs.now.late.client)}} operator raft list-peers
                  that: not result.value.contains(outputs.now.late.id)
              - { id: halt, service: &halt { name: *service, state: stopped, enabled: false, kill_after: 2s } }
              - id: forget
                title: Take it out of gossip   # else the leader adds it again
                run_on: newest
                parse: bool
                run:
                  idempotent: true
                  command: |
                    ask() { timeout 5 env {{words(outputs.now.late.client)}} "$@"; }
                    ask {{words(outputs.now.late.forget)}} >&2 || true
                    ask {{words(outputs.now.late.remove)}} >&2 || true
                    peers=$(ask operator raft list-peers) && ! echo "$peers" | grep -qF {{outputs.now.late.id}} &&
                      echo true || echo false
          - { <<: *remove, id: vote-again, when: *rejoins }   # a duty that is tried again repeats no change
          - { id: has-left, when: *rejoins, require: { <<: *removed, from: newest, message: "it votes: take it out of Raft" } }
          - { id: late-service, when: outputs.back.has_service, service: *halt, verify: *ended }
          - { id: in-reach, title: "Is its data in reach?",
              require: { that: empty(outputs.now.late.hidden), message: "{{outputs.now.late.hidden}}" } }
          - { <<: *aside, id: late-data, for_each: outputs.back.raft_files }
          - { <<: *remove, id: late-vote, when: *rejoins }

  - id: lost-is-down
    title: Is each lost server down?
    require:
      - { down: { <<: *down, hosts: "lost:!in_pods" }, message: it is not certain that the lost servers are down }
      - every:                 # only a server reaches pods, and the addresses in `unlisted`
          hosts: newest
          when: not empty(outputs.cluster.forced.inner_ports)
          command: { script: reach.sh, args: [ "2", '{{outputs.cluster.forced.inner_ports.join(" ")}}' ] }
          parse: json
          that: empty(result.value.not_down)
        message: a lost pod or a server in `unlisted` has come back, and answers on its Raft port

  - stage: Prepare the survivors
    id: last-entry             # so that a later recovery sees a disk that went back in time
    hosts: survivors
    when: host.name in outputs.cluster.are.read or host.name == outputs.cluster.newest
    still: [ lost-quorum, lost-is-down ]
    file: { path: "{{vars.copies_at}}.last-entry.json", json: "{{outputs.cluster.forced.entries[host.name]}}",
      mode: "0644" }
    undo: none
  - id: new-log                # with a term beyond all old ones
    title: Make an empty log for the snapshot
    hosts: survivors
    for_each: outputs.cluster.forced.new_log
    run: |
      umask 077 && file={{item.file}} && mkdir -p "${file%/*}"
      for p in {{words(item.pages)}}; do echo "$p" | base64 -d >"$file~"; dd if="$file~" bs=4k conv=sync; done >"$file"
      rm "$file~" && chown -R {{outputs.server.user}} {{item.store}} && sync "$file" {{item.store}}
    undo: none
