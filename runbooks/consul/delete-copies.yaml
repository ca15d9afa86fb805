runbook: consul/delete-copies
title: Delete copies of Consul's data that recoveries have kept
description: |
  For `refloat copies`. It lists the copies in and beside the data folders, and deletes those that `delete` names. It
  refuses unless the cluster is healthy.
owner: platform-team
risk: destructive
applies_to: { group: consul_servers }
include: consul/recovery

steps:
  - stage: Read the servers
    id: cluster
    inspect: { system: consul, copies: true }
  - id: health
    set: { state: "{{outputs.cluster.state}}" }

  - include: raft/choose-copies

  - id: anew
    when: not empty(params.delete)
    inspect: { again: cluster }
  - id: later
    when: not empty(params.delete)
    set: { state: "{{outputs.anew.state}}" }

  - include: raft/delete-copies

outputs:
  copies: outputs.cluster.copies.kept
  unread: outputs.cluster.copies.unread
