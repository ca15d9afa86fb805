part: nomad/leads
description: Refuses unless there is one leader. Needs nomad/look, and gives the target `anchor` for nomad/works.

steps:
  - id: leads
    title: Is there one leader?
    require:
      that: [ len(outputs.raft.leaders) == 1, not empty(outputs.raft.servers) ]
      message: Nomad has no leader, or several; `refloat diagnose` says what to do first

  - id: anchor
    pick:
      anchor: { from: best }
