part: etcd/new-cluster
description: |
  Chooses the hosts of a new cluster, `fresh`, and checks that they can form one and that no old member is left to run
  beside it. It follows etcd/ready.
needs: { parts: [ etcd/ready ] }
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
      working: { from: fresh }
      guide: { from: fresh, highest: [ 1 if host.name in targets.hub else 0 ] }

  - id: tool
    title: Can a snapshot be restored, and its revision be raised?
    hosts: fresh
    gather:
      restores:                # etcdctl 3.6 cannot, but shows some help all the same
        command: &help |
          "$(command -v etcdutl || echo etcdctl)" snapshot restore --help 2>&1 || true
        value: result.value.contains("--data-dir")
        timeout: 1m
      bumps: { command: *help, value: result.value.contains("--bump-revision"), timeout: 1m }

  - id: can-form
    title: Can these hosts form a cluster?
    require:
      - every: { hosts: fresh, that: outputs.tool.restores }
        message: >-
          no program can restore a snapshot on {{join(targets.fresh.filter(h => not h.outputs.tool.restores))}}: install
          `etcdutl` beside `etcd`. It comes with each release of etcd
      - every: { hosts: fresh, that: targets.fresh.all(h => h.outputs.port.address not in outputs.ports.seen.silent) }
        message: >-
          not all of {{targets.fresh}} reach each other: repair the network, or leave some out with `-p lost=…`
      - differ: { hosts: fresh, value: outputs.server.name }
        message: members have the same name; correct their settings
      - differ: { hosts: fresh, value: outputs.port.address }
        message: members have the same peer URL; correct their settings, or set `peer_url` in the inventory

  - id: gone-is-down
    title: Are the members down that cannot be reached?
    require:
      - down:
          hosts: silent
          ports: [ '{{last(outputs.port.address.split(":"))}}' ]
          from: [ controller, known ]
        message: &runs >-
          etcd may run on {{targets.silent}}: repair SSH there, or stop the machine. Take a host whose name is gone out
          of the inventory
      - { that: empty(outputs.quorum.are.alive), message: *runs }
      - that: empty(outputs.quorum.causes.unlisted)
        message: the member at {{join(outputs.quorum.causes.unlisted)}} may run, and the inventory lacks it; add it

  - id: terms
    set:                       # for the confirmation
      text: |-
        {{#each outputs.quorum.gone}}
        The member at {{address}} matches no host of the inventory. It must never start again.
        {{/each}}
        {{#unless targets.fresh.all(h => h.outputs.tool.bumps)}}
        This etcd cannot raise the revision: restart the clients that watch keys afterwards.
        {{/unless}}
        Old data is moved aside, and members that are left out are fenced. A database at its quota loses old revisions.
