part: raft/set-aside
description: Stops a server that fails on a file which the product makes anew, and moves that file aside.
needs: { steps: [ server ] }

steps:
  - id: set-aside
    title: Set damaged files aside
    when: not empty(outputs.server.broken_files)
    steps:
      - id: stop-broken
        title: Stop the server, which fails at each start
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 2s }
      - id: move-broken
        title: Move the damaged file aside
        for_each: outputs.server.broken_files
        move: { from: "{{item}}", to: "{{item}}.before-{{run.id}}" }
