part: raft/not-shrunk
description: Reads the logs of stopped servers again, right before their start. Include it with them as `hosts`.
needs: { steps: [ server ] }

steps:
  - id: not-shrunk
    title: Does its log still have the entry that was read?
    when: [ outputs.server.reading.log.state == "read", not empty(outputs.server.reading.log.terms) ]
    require:
      raft_log: { path: "{{outputs.server.raft_dir}}", state_file: '{{outputs.server.state_file ?? ""}}', tail: true }
      timeout: 2m
      that:
        - result.state == "read"
        - (result.index ?? 0) >= outputs.server.reading.log.index
          and (result.term ?? 0) >= outputs.server.reading.log.term
        - (result.terms ?? []).all(t =>
          t.term <= outputs.server.reading.log.term or t.index > outputs.server.reading.log.index)
      message: >-
        its Raft log has lost entries since it was read, was replaced, or is unreadable now. `refloat diagnose` says how
        to go on
