part: raft/fence-reachable
description: |
  Stops and disables the lost servers that can be reached, and moves their Raft data aside. The step `server` gives
  `has_service`, `service`, `raft_dir`, and `raft_files`: the paths to move.
needs: { steps: [ server, lost-quorum, keeps-newest ], targets: [ fenceable ] }

steps:
  - id: fence-now
    title: Fence the lost servers that can be reached
    why: A returning majority elects its own leader. Both sides then take writes, and one side's are lost.
    hosts: fenceable
    steps:
      - id: fence-service
        title: Stop and disable the service
        when: outputs.server.has_service
        still: [ lost-quorum, keeps-newest ]   # a confirmation can take minutes
        service:
          name: "{{outputs.server.service}}"
          state: stopped
          enabled: false
          kill_after: 2s
          check_stopped: true
        verify: { command: { script: agents.sh }, parse: json, that: empty(result.value), message: it runs on }
      - id: fence-data
        title: Move its Raft data aside
        for_each: outputs.server.raft_files
        move: { from: "{{item}}", to: "{{item}}.fenced-{{run.id}}" }
        done_when: { path: "{{item}}", that: not result.exists }
        backed_up: { path: "{{outputs.server.raft_dir}}.fenced-{{run.id}}" }
