part: etcd/new-cluster
description: |
  Chooses the hosts of a new cluster, `fresh`, and checks that they can form one and that no old member is left to run
  beside it. It follows etcd/ready.
include: etcd/offline

params:
  lost:
    type: hosts
    optional: true
    description: Members to leave out and fence, although they can be reached

steps:
  - id: choose
    pick:
      fresh: { from: "known:!lost" }
      serving: { from: fresh }
      guide: { from: fresh, highest: [ 1 if host.name in targets.hub else 0 ] }

  - id: tool
    title: Can the revision be raised?
    hosts: fresh
    gather:
      bumps:
        command: |
          "$(command -v etcdutl || echo etcdctl)" snapshot restore --help
        value: result.value.contains("--bump-revision")
        timeout: 1m

  - id: can-form
    title: Can these hosts form a cluster?
    require:
      - every: { hosts: fresh, that: "subset(targets.fresh.map(h => h.name), outputs.links.near)" }
        message: >-
          not all of {{targets.fresh}} reach each other: repair the network, or leave some out with `-p lost=…`
      - differ: { hosts: fresh, value: outputs.server.name }
        message: members have the same name; correct their settings
      - differ: { hosts: fresh, value: outputs.port.address }
        message: members have the same peer URL; correct their settings, or set `peer_url` in the inventory

  - id: gone-is-down
    title: Are the members down that cannot be reached?
    require:
      - down: { hosts: silent, ports: [ "{{outputs.port.address}}" ], from: [ controller, known ] }
        message: "etcd may run on {{targets.silent}}: repair SSH there, or stop the machine"
      - that: empty(outputs.way.strangers)
        message: >-
          the member at {{join(outputs.way.strangers.map(m => m.urls[0]))}} may run, and the inventory lacks it: add it
