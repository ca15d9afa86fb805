part: raft/lost
description: |
  The params of a recovery by peers.json. The other parts of this folder also need what follows from the runbook, and
  `refloat new NAME --pattern quorum-loss` writes one that has it.
  - The params `servers` and `lost`, and the target `fenceable`: the lost servers that can be reached.
  - In `defaults.env`: RAFT_PROCESS for agents.sh and, if there is one, RAFT_STATS for raft.sh.
  - A step `server` on all servers, with `service`, `user`, `data_dir`, `raft_dir`, `node_id`, `rpc_address` and
    `has_data`. `own_rpc_address` is the address that the server itself tells, and `cluster` the name to type at the
    confirmation; both may be null.
  - A step `see` on the survivors and `fenceable`, with `raft` as raft.sh or the probe `raft_log` gives it (empty if
    it cannot be compared), `pending` (is there a peers.json?), `service` (its state) and `data_kib`.
  - A step `peer` on the same hosts, with `id`, `rank` (higher is newer, null is unknown), `addresses` and `voters`.
  - A step `about` for the messages, with `product`, `start` (a runbook and its `-p NAME` for stopped servers), `rejoin`
    (a runbook) and `to_compare` (a sentence on how to get at the Raft state, or "").

params:
  unlisted:
    type: list
    default: []
    description: "The Raft addresses of lost servers that the inventory no longer has, as ADDRESS:PORT"
  allow_outsider:
    type: bool
    default: false
    description: Whether a lone survivor may be a server that has left the cluster or was removed. Later writes are lost
  discard_data:
    type: bool
    default: false
    description: >-
      Whether to give up the data of reachable lost servers even if it may be newer. It is moved aside, not deleted

targets: { survivors: "servers:!lost" }
