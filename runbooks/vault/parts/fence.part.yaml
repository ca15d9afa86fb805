part: vault/fence
description: |
  Stops and disables Vault on the `lost` servers and moves their data aside: now where they can be reached, and as a
  duty elsewhere. vault.db goes with the folder `raft`, since it has the old members too.
needs: { steps: [ server, see, about, lost-quorum, keeps-newest ], targets: [ fenceable, newest ] }

steps:
  - include: raft/fence-now

  - id: fence-state
    hosts: fenceable
    move:
      from: &db "{{outputs.server.data_dir}}/vault.db"
      to: "{{outputs.server.data_dir}}/vault.db.fenced-{{run.id}}"
    done_when: { path: *db, that: not result.exists }

  - id: forced
    set:
      term: "{{targets.newest.one.outputs.server.raft.term}}"
      index: "{{targets.newest.one.outputs.server.raft.index}}"
      ids: "{{targets.newest.one.outputs.server.ids}}"
      peers: "{{targets.newest.one.outputs.server.peers}}"

  - include: vault/fence-later
  - include: raft/lost-is-down
