part: raft/find-peers
description: Tells whether each of `waiting` has a peers.json, and whether it has the draft of one.
needs: { steps: [ server ], params: [ waiting ] }

steps:
  - id: files
    title: How far did the forced quorum get?
    hosts: waiting
    gather:
      peers: { path: "{{outputs.server.raft_dir}}/peers.json", value: result.exists == true, optional: true }
      draft: { path: "{{outputs.server.raft_dir}}/peers.draft", value: result.exists == true, optional: true }
