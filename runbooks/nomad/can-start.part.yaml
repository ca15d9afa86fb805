part: nomad/can-start
description: Refuses unless the servers `to_run` can be started. Needs nomad/look.

steps:
  - id: can-start
    title: Can Nomad run there?
    require:
      - { that: targets.to_run.all(h => h.name in targets.up), message: a server cannot be reached }
      - every: { hosts: "to_run:&up", that: [ outputs.server.is_server, outputs.see.service != "absent" ] }
        message: no service runs a Nomad server there; install and configure one, or set `nomad_service`
      - every: { hosts: "to_run:&up", that: not outputs.see.obstacle.disk_full }
        message: the disk for Nomad's data is full; free some space first
      - every: { hosts: "to_run:&up", that: not outputs.see.pending }
        message: a recovery left raft/peers.json, which Nomad would read; resume or undo that run, or remove the file
      - every: { hosts: "to_run:&up", when: host.name in targets.blank or host.name in targets.damaged,
          that: not outputs.server.bootstraps }
        message: with `bootstrap_expect = 1`, an empty server starts a cluster of its own; change that setting first
      - that: targets.to_run.all(h => h.name not in targets.cut)
        message: "{{join(targets.cut)}} and {{join(targets.hub)}} do not reach each other; repair the network first"
