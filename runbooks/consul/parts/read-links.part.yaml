part: consul/read-links
description: |
  Tries the Raft ports of the others from each server, and a consistent read through each that knows a leader. The step
  `links` gives `ports`, `serves` and `obstacle`, to be merged into `reading`.
needs: { parts: [ consul/read ] }

steps:
  - id: ports
    title: Whom does each server reach?
    hosts: up
    when: empty(outputs.server.outsider)
    gather:
      near:                    # also the members that the inventory lacks
        command:
          script: reach.sh
          args:
            - "3"
            - >-
              {{union(targets.up.map(h => h.outputs.server.rpc_address), (outputs.state.raft?.servers ?? [])
              .map(s => s.address).minus(targets.servers.map(h => h.outputs.server.rpc_address))).join(" ")}}
        parse: json
      far:
        command:
          script: reach.sh
          args:
            - "0.7"
            - '{{targets.silent.map(h => h.outputs.server.rpc_address).join(" ")}}'
        parse: json

  - id: request
    title: Does a consistent read end?
    why: It needs a leader that confirms its quorum, and no token.
    hosts: up
    when: [ empty(outputs.server.outsider), not empty(outputs.signs.leader) ]
    on_failure: continue
    env: { CONSUL_HTTP_TOKEN: "" }
    gather:
      status:                  # a server that does not reach the leader gives up after 7 s
        http: { api: consul, path: "/v1/catalog/node/refloat?consistent" }
        value: known(result.status)
        optional: true
        timeout: 9s

  - id: lag
    title: Does a log that is behind the leader's grow?
    why: A follower whose disk hangs still confirms the leader, so reads end and writes do not.
    hosts: up
    when: >-
      outputs.state.raft?.from == "api" and targets.up.any(h => h.outputs.server.rpc_address == outputs.signs.leader
      and (h.outputs.state.raft?.index ?? 0) > (outputs.state.raft?.index ?? 0))
    env: { CONSUL_RECOVERY_TOKEN: "{{params.recovery_token}}", INDEX: "{{outputs.state.raft?.index}}" }
    gather:
      stuck:
        command: |
          for _ in 1 2 3 4 5 6 7 8; do
            sleep 1 && eval "$RAFT_STATS" | grep -q "last_log_index = $INDEX\$" || exit 1
          done
        value: result.exit == 0
        timeout: 2m

  - id: disk
    title: Does Consul wait for its disk?
    why: It then casts no vote, and without a leader nothing else shows that.
    hosts: up
    when: [ empty(outputs.server.outsider), outputs.server.pid != null ]
    gather:
      hangs:
        command: { script: blocked.sh, args: [ "{{outputs.server.pid ?? 0}}", "{{outputs.server.raft_dir}}" ] }
        parse: bool
        optional: true

  - id: stalled
    pick:
      blocked: { from: up, where: outputs.disk.hangs == true, at_least: 0 }
      stuck: { from: up, where: [ empty(outputs.server.outsider), outputs.lag.stuck == true ], at_least: 0 }

  - id: answers
    title: Keep the answers
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: voters
        set: { all: "{{(outputs.state.raft?.servers ?? []).filter(s => s.voter).map(s => s.address)}}" }
      - id: links
        set:
          ports:
            open: "{{union(outputs.ports.near?.open ?? [], outputs.ports.far?.open ?? [])}}"
            silent: "{{union(outputs.ports.near?.silent ?? [], outputs.ports.far?.silent ?? [])}}"
            refused: "{{union(outputs.ports.near?.refused ?? [], outputs.ports.far?.refused ?? [])}}"
            not_down: "{{union(outputs.ports.near?.not_down ?? [], outputs.ports.far?.not_down ?? [])}}"
          obstacle: '{{outputs.reading.obstacle ?? ("requests_hang" if host.name in targets.blocked else null)}}'
          serves: >-
            {{null if empty(outputs.signs.leader) or known(outputs.request.status) == 403
            else "hung" if known(outputs.request.status) == null or host.name in targets.stuck
            or not empty(targets.stuck) and majority(outputs.voters.all) > len(targets.up.filter(h =>
            h.outputs.server.rpc_address in outputs.voters.all and not empty(h.outputs.signs.leader)
            and h.name not in targets.stuck))
            else "ok" if outputs.request.status == 200 else "refused"}}
