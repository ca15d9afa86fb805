part: consul/alone
description: Gives a stopped server a peers.json with only itself, and starts it.
needs: { steps: [ server ], targets: [ guide ] }

steps:
  - id: peers
    file:
      path: &peers "{{outputs.server.data_dir}}/raft/peers.json"
      json: [ { id: "{{outputs.server.node_id}}", address: "{{outputs.server.rpc_address}}", non_voter: false } ]
      owner: "{{outputs.server.user}}"
      mode: "0640"

  - id: start
    service: { name: "{{outputs.server.service}}", state: started, wait: false }
    watch:
      log: "{{outputs.server.log}}"
      within: 60s
      settle: 3s               # a leader that cannot commit stays one for less than that
      until:
        http: { api: consul, path: /v1/status/leader }
        parse: json
        that: not empty(result.body)
        message: it is not the leader
      expect:                  # evidence, if the log has it
        - { line: "deleted peers.json file after successful recovery", no_return: true }
        - { line: cluster leadership acquired }
      never:
        - { line: recovery failed to parse peers.json }
        - { line: deleted peers.json file (see peers.info for details) }
        - { line: Error starting agent }
    no_return: { path: *peers, that: not result.exists, message: Consul has read peers.json }

  - include: consul/join
