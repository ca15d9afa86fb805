part: raft/must-force
description: |
  Refuses if the survivors can elect a leader without peers.json, and picks the survivor that is `newest`. The step
  `quorum` has the `lost` servers. The product's own guards follow, and then raft/may-force.
needs: { parts: [ raft/lost ], steps: [ about, quorum ], params: [ servers, lost ] }

steps:
  - id: roles
    title: Are they all servers of this cluster that are meant to vote?
    require:
      that: len(outputs.quorum.survivors) + len(outputs.quorum.lost) == len(targets.servers)
      message: >-
        {{join(targets.servers.map(h => h.name).minus(union(outputs.quorum.survivors, outputs.quorum.lost)))}} must stay
        as they are, since they are not meant to vote in this cluster; name only the others:
        `-p servers={{union(outputs.quorum.survivors, outputs.quorum.lost).join(":")}}`

  - id: minority
    title: Are the survivors too few to elect a leader?
    symptom:
      that: outputs.quorum.force.refused not in ["milder", "partition"]
      message: >-
        the survivors are a majority of the voters, so they need no peers.json: start those that are stopped with
        {{outputs.about.start.split(" ")[0]}}, or find out why they do not reach each other

  - id: choose
    pick:
      newest: { from: survivors, highest: 1 if host.name == outputs.quorum.newest else 0 }
