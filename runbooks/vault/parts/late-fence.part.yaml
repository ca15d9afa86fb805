part: vault/late-fence
description: |
  The duty for a lost server that comes back: stops Vault there, and moves its Raft data aside.
needs: { parts: [ raft/give-up ] }

steps:
  - id: fence
    title: Fence the other lost servers when they come back
    why: The fence stops such a server, also if it votes. It asks again if writes would be lost.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: now                # refuses if the cluster needs this server
        title: Compare it with the recovered cluster
        inspect: { again: cluster, servers: survivors, require: fence, as: back }
      - id: old
        when: outputs.now.late.due   # not if a later run has made it a member
        steps:
          - id: has-written
            when: not empty(outputs.now.fence.loses)
            note: "{{outputs.now.late.question}}"
          - id: accept-fence
            title: Confirm a fence that loses writes
            when: not empty(outputs.now.fence.loses)
            confirm:
              loses: outputs.now.late.loses
              message: "Fence the server that is back? Clients lose the writes of its side."

          - include: raft/stop-returned
          - id: in-reach
            title: "Is its data in reach?"
            require: { that: empty(outputs.now.late.hidden), message: "{{outputs.now.late.hidden}}" }
          - include: raft/move-returned
