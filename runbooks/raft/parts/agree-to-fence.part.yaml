part: raft/agree-to-fence
description: Asks before the fence of servers that another run has given up. With `keep`, it makes them members instead.
needs: { steps: [ cluster, server ], params: [ lost ] }

params:
  keep:
    type: bool
    default: false
    description: Whether to keep them with their data, and fence nothing. That is for old servers that have taken over

steps:
  - stage: Check that it is safe
    id: is-back
    title: Is a server back that was given up?
    symptom:
      - { that: not empty(targets.lost), message: name the servers in `lost` }
      - { that: outputs.cluster.forced.needed, message: "{{outputs.cluster.forced.needless}}" }

  - id: others
    pick: { survivors: { from: "servers:!lost", reachable: true } }

  - stage: Confirm
    id: agree
    confirm:
      message: |
        Run {{outputs.cluster.forced.note.run}} has given up {{join(targets.lost)}}, with the same IDs as now.
        {{#if params.keep}}
        They stay members with their old data, and nothing will fence them.
        {{else}}
        The fence takes their votes, stops them, and moves their data aside. It asks again if writes would be lost.
        {{/if}}

  - stage: Fence the servers
    id: kept
    title: Note that it stays a member
    hosts: lost
    when: params.keep
    file:
      path: "{{outputs.server.data_dir}}/refloat-joined"
      content: "{{run.id}}\n"
      owner: "{{outputs.server.user}}"
