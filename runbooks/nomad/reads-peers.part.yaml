part: nomad/reads-peers
description: Refuses unless Nomad can be stopped on the servers `to_stop`, and will read peers.json on the `survivors`.

steps:
  - id: safe
    title: Is it safe to write peers.json?
    require:
      - every: { hosts: survivors, that: [ outputs.server.is_server, outputs.see.service != "absent" ] }
        message: no service runs a Nomad server on a survivor; set `nomad_service`, or name it in `lost`
      - every: { hosts: survivors, that: host.name in targets.copies and not empty(outputs.server.node_id) }
        message: a survivor has no usable data or no node-id; name it in `lost`
      - every: { hosts: survivors, path: "{{outputs.server.raft_dir}}/peers.info" }
        message: raft/peers.info is missing, so Nomad would delete peers.json unread; start Nomad there once
      - every: { hosts: survivors, that: not outputs.see.obstacle.disk_full }
        message: the disk for Nomad's data is full; free some space first
      - every: { hosts: to_stop, that: host.name not in targets.hung }
        message: Nomad runs and does not say whether it has a leader; check `nomad_addr`, or stop it there
      - every:
          hosts: to_stop
          when: empty(outputs.peer.cause)   # after a crash, its process comes and goes
          command: { script: agents.sh }
          parse: json
          that: len(result.value) <= (1 if outputs.server.running else 0)
        message: a second Nomad agent runs there, such as a client; stop it until the recovery is over
