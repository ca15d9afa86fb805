part: consul/survivors-work
description: Proves that the `survivors` are a cluster, and fetches the backup.
needs: { parts: [ consul/read-copies ], params: [ canary_key ], targets: [ newest ] }

steps:
  - id: one-leader
    wait:
      within: 30s              # `start` has watched the leader stay one
      until:
        - agree:
            hosts: survivors
            http: &leader { api: consul, path: /v1/status/leader }
            parse: json
            value: result.body
        - every: { hosts: survivors, http: *leader, parse: json, that: not empty(result.body) }

  - id: voters
    hosts: survivors
    wait:
      within: 60s
      until:
        - http: &configuration { api: consul, path: /v1/operator/raft/configuration }
          parse: json
          that: >-
            result.body.Servers.filter(s => s.Voter).map(s => s.Address)
            .same_set(targets.survivors.map(s => s.outputs.server.rpc_address))
        - http: *configuration
          parse: json
          that: result.body.Servers.all(s => s.Node != "(unknown)")
          message: Raft has a server at an address where no member of the cluster is

  - id: canary
    title: Write a test key
    hosts: newest
    run: consul kv put refloat/canary {{run.id}}
    done_when: { command: consul kv get refloat/canary, that: result.value == run.id }

  - id: keep-backup
    hosts: newest
    when: outputs.see.data_kib < 262144   # what is larger stays on its host
    download: { path: "{{outputs.server.data_dir}}.before-{{run.id}}.tar.gz", as: before.tar.gz }

  - id: after
    hosts: newest
    gather:
      leader: { http: *leader, parse: json }
      old_key:
        command: consul kv get {{params.canary_key ?? "refloat/canary"}} >/dev/null && echo true || echo false
        parse: bool

  - id: old-data
    title: Is the key from before the outage still there?
    when: targets.survivors.any(s => s.outputs.server.canary == "yes")   # else it may be a typo
    require: { that: outputs.after.old_key, message: a key that was there before the recovery is gone }
