runbook: nomad/fence-returned
title: Fence Nomad servers that a forced quorum has given up
description: |
  The duty of nomad/quorum-loss, for a person without its journal. The survivors have a note of the servers that were given
  up. This checks the ID of each, takes its vote, stops it, and moves its Raft data aside.
owner: platform-team
risk: destructive
applies_to: { group: nomad_servers, at_least: 2 }
include: nomad/access
lock: nomad-{{targets.servers[0].name}}

params:
  lost: { type: hosts, of: servers, description: The servers that a forced quorum has given up and that are back }

diagnose:
  survey: nomad/survey
  rank: start
  when: found.ways.fence.recommended
  params: { lost: "{{found.fences.due}}" }
  does: Fence {{join(found.fences.due)}}, which a forced quorum has given up
  loses: writes that only they have; it asks first, and keeps their data

steps:
  - stage: Read the servers
    id: cluster                # refuses unless the note has their IDs
    inspect: { system: nomad, require: returned, pick: [ newest, fenceable ] }

  - include: raft/agree-to-fence
  - id: unless-kept
    when: not params.keep
    steps: [ { include: nomad/late-fence } ]

outputs:
  next: '"`refloat diagnose` says how to add them again"'
