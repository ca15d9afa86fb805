part: raft/may-fence
description: |
  The guards of the duty for a lost server that has come back. The step `now` is a `quorum` of fresh readings, with that
  server as `lost`, and the last entry of the copy that was kept as `recovered_at`.
needs: { steps: [ now ] }

steps:
  - id: keeps-quorum
    title: Does the cluster work without it?
    require:
      - that: outputs.now.fence.refused != "no_leader"
        message: >-
          the survivors have no leader, so this server may have the best copy of the data; recover the cluster first
      - that: outputs.now.leader != host.name
        message: it leads the survivors, so the old servers have taken over; see `refloat diagnose`, and close this duty
      - that: outputs.now.fence.refused != "needed"
        message: >-
          without it the cluster would lose its quorum; repair or remove the unhealthy servers first. If the old servers
          have taken over, see `refloat diagnose`, and close this duty

  - id: has-written
    when: not empty(outputs.now.fence.loses)
    note: "{{host.name}} has, or may have, writes that the recovered cluster lacks."

  - id: accept-fence
    title: Confirm a fence that loses writes
    when: not empty(outputs.now.fence.loses)
    confirm:
      message: >-
        A server that has come back may have taken writes that the recovered cluster lacks. The fence moves that data
        aside, and these writes are lost to clients.
