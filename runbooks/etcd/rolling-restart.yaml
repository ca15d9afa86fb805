runbook: etcd/rolling-restart
title: Restart etcd members one by one
description: |
  For members that hang, have run out of files, or must read a new certificate or setting. The sick ones go first, and the
  leader last. It refuses a restart that would cost the quorum, and changes no setting.
owner: platform-team
risk: reversible
applies_to: { group: etcd }
include: etcd/recovery

params:
  only: { type: hosts, of: servers, optional: true, description: The members to restart; by default all }

diagnose:
  survey: etcd/survey
  rank: rejoin
  when: found.ways.restart.recommended
  left_out: "{{found.ways.restart.left_out}}"
  params: { only: "{{found.to_restart}}" }
  does: Restart etcd on {{join(found.to_restart)}}, one at a time

steps:
  - stage: Read the members
    id: cluster                # refuses if the quorum needs one of them
    inspect: { system: etcd, require: restart, pick: [ sick, followers, last, serving ] }

  - stage: Restart the members
    id: roll
    title: Restart one member at a time, the leader last
    hosts: [ sick, followers, last ]
    rolling: 1
    steps:
      - id: now                # refuses if the quorum needs it now
        title: Read the members again
        inspect: { again: cluster, require: restart }
      - id: stop
        title: Stop etcd
        service: { name: "{{outputs.server.service}}", state: stopped, kill_after: 30s }
        undo: none
        why: The next step starts it, with the same data and settings.
      - id: start
        title: Start etcd
        service: { name: "{{outputs.server.service}}", state: started, wait: false }
        undo: none
        why: It ran before.
      - id: is-up
        title: Does it listen for its peers?
        wait:
          within: "{{params.patience}}"
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until: { port: "{{outputs.server.address}}", message: etcd has not started; read its log }
      - id: is-back
        title: Does it serve reads?
        when: [ not empty(outputs.now.are.led), host.name in targets.serving ]
        wait:
          within: "{{params.patience}}"
          progress: { command: { script: loading.sh, args: [ "{{outputs.server.data_dir}}" ] }, parse: json }
          until: { command: etcdctl get refloat/canary, timeout: 30s, message: "it serves no reads: `refloat diagnose` says why" }

  - stage: Prove that etcd works
    include: etcd/proof

outputs:
  restarted: union(targets.sick, targets.followers, targets.last).map(h => h.name)
