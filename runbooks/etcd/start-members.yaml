runbook: etcd/start-members
title: Start the etcd members that have their data
description: |
  Starts stopped members, tells the cluster the address of those that have moved, and gives learners their vote.
  Nothing is lost.
owner: platform-team
risk: reversible
applies_to: { group: etcd }

diagnose:
  survey: etcd/survey
  rank: start
  when: not empty(found.returning)
  does: Bring {{join(found.returning)}} back with {{"its" if len(found.returning) == 1 else "their"}} data

steps:
  - include: etcd/look
  - include: etcd/ready

  - id: choose
    pick:
      serving: { from: "intact:&able", at_least: 0 }
      returning: { from: "sleepers:moved:learners:&able", at_least: 0 }

  - id: away
    title: Does this runbook fit the outage?
    symptom:
      that: not empty(targets.returning)
      message: no member that could serve is stopped, has moved or lacks its vote; see `refloat diagnose`

  - id: safe
    title: Will they form one cluster?
    require:
      - that: empty(targets.foreign)
        message: "{{targets.foreign}} and {{targets.best}} have different histories: see `refloat diagnose`"
      - that: outputs.way.works or not empty(targets.winners)
        message: >-
          too few members have their data and reach each other to elect a leader: see `refloat diagnose`, and
          etcd/quorum-loss-restore

  - id: stop-broken
    title: Keep members without their data out of the election
    why: An empty member votes for anyone, also for one that lacks acknowledged writes. It stays stopped.
    hosts: broken
    when: not outputs.way.works
    service: { name: "{{outputs.server.service}}", state: stopped, enabled: false, kill_after: 15s }
    undo: none

  - id: start
    hosts: sleepers
    service: { name: "{{outputs.server.service}}", state: started, enabled: true, wait: false }
    undo: none
    why: To stop a member again could cost the quorum.

  - id: leader
    title: Is there a leader?
    hosts: hub
    wait:
      within: "{{params.patience}}"
      every: 2s
      until: { command: etcdctl get refloat/canary, timeout: 30s, message: "no leader: `refloat diagnose` says why" }

  - id: address
    title: Tell the cluster the new addresses
    hosts: hub
    for_each: targets.moved.filter(h => h.name in targets.able)
    run:
      command: etcdctl member update {{item.outputs.listed.entry.id}} --peer-urls {{item.outputs.peer.urls.join(",")}}
    done_when:
      command: etcdctl member list -w json
      parse: json
      timeout: 30s
      that: result.value.members.any(m => same_set(m.peerURLs, item.outputs.peer.urls))
    retry: { attempts: 5, delay: 2s }
    undo: none
    why: Nothing answers at the old address.

  - id: promote
    title: Give the learners their vote
    hosts: hub
    for_each: targets.learners.filter(h => h.name in targets.able)
    run: etcdctl member promote {{item.outputs.listed.entry.id}}
    done_when:
      command: etcdctl member list -w json
      parse: json
      timeout: 30s
      that: result.value.members.all(m => m?.isLearner != true)
    retry: { attempts: 20, delay: 2s, backoff: 1 }
    undo: none
    why: etcd refuses until the learner has caught up.

  - include: etcd/proof

outputs:
  members: targets.serving.map(h => h.name)
