part: nomad/can-start
description: Refuses unless the servers `to_run` can be started. Needs nomad/look.
needs: { parts: [ nomad/look ], targets: [ to_run ] }

steps:
  - id: can-start
    title: Can Nomad run there?
    require:
      - { that: targets.to_run.all(h => h.name in targets.up), message: a server cannot be reached }
      - every: { hosts: "to_run:&up", that: outputs.server.is_server or empty(outputs.server.settings_error) }
        message: its settings cannot be read; `refloat diagnose` says why
      - every: { hosts: "to_run:&up", that: [ outputs.server.is_server, outputs.see.service != "absent" ] }
        message: no service runs a Nomad server there; install and configure one, or set `nomad_service`
      - every: { hosts: "to_run:&up", that: empty(outputs.server.unmounted) }
        message: the volume for Nomad's data is not mounted; mount it first
      - every: { hosts: "to_run:&up", that: not outputs.reading.full }
        message: the disk for Nomad's data is full; free some space first
      - every: { hosts: "to_run:&halted", that: empty(outputs.faults.files) }
        message: Nomad cannot use its files; correct their owner, or the mount
      - every: { hosts: "to_run:&up", that: not outputs.see.pending }
        message: a recovery left raft/peers.json, which Nomad would read; resume or undo that run, or remove the file
      - every:                 # a log that cannot be read may be empty
          hosts: "to_run:&up"
          when: >-
            host.name in targets.blank or host.name in targets.damaged
            or (outputs.server.has_data == null and len(targets.servers) > 1)
          that: not outputs.server.bootstraps
        message: with `bootstrap_expect = 1`, an empty server starts a cluster of its own; change that setting first
      - that: targets.to_run.all(h => h.name not in targets.cut)
        message: "{{join(targets.cut)}} and the other servers do not reach each other; repair the network first"
