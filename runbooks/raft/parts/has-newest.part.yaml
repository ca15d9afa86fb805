part: raft/has-newest
description: Verifies that the cluster has the last entry of the newest copy. Include it on hosts among which that is.
needs: { steps: [ cluster, server ] }

steps:
  - id: goal
    title: Verify that the newest data was kept
    when:
      - run.mode == "run"
      - host.name == (outputs.cluster.newest ?? host.name)
      - outputs.server.reading.log.state == "read" or outputs.server.reading.log?.floor != null
    steps:
      - id: promised           # a survivor with a corrupt log has started from its snapshot
        set: { entry: "{{outputs.server.reading.log?.floor ?? outputs.server.reading.log}}" }
      - include: raft/final-log
      - id: has-newest         # new entries soon make up for lost ones, but they have a later term
        title: Does its log have that entry?
        when: outputs.final.log?.state in ["read", "empty"]
        require:
          that:
            - outputs.final.log.index >= outputs.promised.entry.index
              and outputs.final.log.term >= outputs.promised.entry.term
            - (outputs.final.log.terms ?? []).all(t =>
              t.term <= outputs.promised.entry.term or t.index > outputs.promised.entry.index)
          message: >-
            the cluster works, but lacks writes: this server had entries up to index {{outputs.promised.entry.index}}.
            `refloat copies` lists the kept copies, and `refloat help restore` says how to bring one back
