part: nomad/recovery
description: The start of each runbook that changes servers. It reads them, and refuses what it could not finish.
lock: nomad-{{targets.servers[0].name}}

steps:
  - include: nomad/look

  - id: in-charge
    title: Does a service run Nomad?
    require:
      every: { hosts: up, that: empty(outputs.server.in_charge) }
      message: >-
        Nomad runs under {{join(unique(targets.up.map(h => h.outputs.server.in_charge ?? "").minus([""])))}}, and
        refloat needs a service of systemd or runit. Run it as such a service, or recover it by hand

  - id: may-write
    title: Will the token work?
    when: targets.copies.any(h => h.outputs.server.acls)
    require:
      - { that: not empty(params.token), message: "ACLs are on: export a management token as NOMAD_TOKEN" }
      - every:
          hosts: "best:&following"
          http: { api: nomad, path: "/v1/operator/raft/configuration?stale" }
          that: result.status != 403
        message: NOMAD_TOKEN is no management token of this cluster
      - count:                 # without a leader, only the files can tell
          hosts: copies
          command: '[ {{len(targets.following)}} != 0 ] || printenv NOMAD_TOKEN | grep -rqaFf - "$RAFT_DIR"'
          timeout: 5m
          at_least: 1
        message: no reachable server knows NOMAD_TOKEN; export a management token of this cluster
