part: consul/speakers
description: Picks the `others` that know a leader as `speakers`, and one of them as the `guide` for commands.
needs: { steps: [ server ], targets: [ others ] }

steps:
  - id: see
    title: Read the leader on the other servers
    hosts: others
    reach: best-effort         # one more may be down
    gather:
      leader: { http: { api: consul, path: /v1/status/leader }, parse: json, optional: true }
      members: { http: { api: consul, path: /v1/agent/members }, parse: json, optional: true }

  - id: speakers
    title: Which servers have a leader?
    pick:
      speakers: { from: others, reachable: true, where: not empty(outputs.see.leader), at_least: 0 }
      guide: { from: speakers, lowest: host.name, at_least: 0 }
