part: raft/causes
description: |
  The causes that every Raft service has, as the step `raft-causes`. A survey adds its own with
  `merge(outputs.raft-causes, outputs.causes)`. The step `about` gives the `product`, and the runbooks that `rejoin` a
  server, `force` a quorum and `restore` a backup.
needs: { steps: [ about, quorum ] }
include: raft/pods

steps:
  - id: pods
    set:
      shut: >-
        {{targets.servers.filter(h => h.vars.pod_state == "stopped" and h.name in outputs.quorum.are.silent)
        .map(h => h.name)}}
      scale_up: >-             # pods that were made anew account for as many of the members that are gone
        {{targets.servers[0].vars.scale_up if len(outputs.quorum.gone.filter(s => s.voter))
        > len(targets.servers.filter(h => h.name not in outputs.quorum.are.members)) else ""}}

  - id: raft-causes
    causes:
      - code: two_leaders
        when: not empty(outputs.quorum.causes.two_leaders)
        message: >-
          Both {{outputs.quorum.causes.two_leaders.join(" and ")}} lead and take writes. Decide which side keeps its
          data, and stop {{outputs.about.product}} on the other.
      - code: silent
        when: not empty(outputs.quorum.are.alive)
        message: >-
          {{join(outputs.quorum.are.silent)}} cannot be reached, but {{outputs.about.product}} answers on
          {{join(outputs.quorum.are.alive)}}: repair SSH there.
      - code: silent
        when: [ outputs.quorum.leads, not outputs.quorum.are.silent.subset(outputs.quorum.are.members) ]
        message: >-
          {{join(outputs.quorum.are.silent)}} cannot be reached. With data from before a recovery, a server may lead a
          second cluster: finish its open duty as soon as it is back.
      - code: silent
        when: not empty(outputs.quorum.are.silent)
        message: >-
          {{join(outputs.quorum.are.silent)}} cannot be reached. If you can, bring
          {{"it" if len(outputs.quorum.are.silent) == 1 else "them"}} back: that loses nothing.
      - code: pod_stopped
        when: not empty(outputs.pods.shut)
        message: >-
          The container of {{join(outputs.pods.shut)}} does not run, and its volume cannot be read. Its node works, so
          its data may be the newest. Mend it: `kubectl describe pod` and `kubectl logs` say why it does not start.
      - code: scaled_down
        when: not empty(outputs.pods.scale_up)
        message: >-
          The StatefulSet was scaled down, and Raft still counts the other servers. Their claims are there, so scaling
          up loses nothing: `{{outputs.pods.scale_up}}`
      - code: partition
        when: not empty(outputs.quorum.causes.partition)
        message: >-
          {{join(outputs.quorum.causes.partition)}} and the other servers do not reach each other on the Raft port.
          Repair the network or the firewall.
      - code: not_mounted
        when: not empty(outputs.quorum.causes.not_mounted)
        message: >-
          The data volume is not mounted on {{join(outputs.quorum.causes.not_mounted)}}, and may have the newest data.
          Stop {{outputs.about.product}} there if it runs, and mount it.
      - code: file_access
        when: not empty(outputs.quorum.causes.file_access)
        message: >-
          {{outputs.about.product}} cannot use its files on {{join(outputs.quorum.causes.file_access)}}. Repair their
          owner, mode or volume: that loses nothing.
      - code: disk_full
        when: not empty(outputs.quorum.causes.disk_full)
        message: >-
          The disk for {{outputs.about.product}}'s data is full on {{join(outputs.quorum.causes.disk_full)}}. Free some
          space, but delete nothing in its folder.
      - code: certificate_expired
        when: not empty(outputs.quorum.causes.certificate_expired)
        message: >-
          A certificate has expired on {{join(outputs.quorum.causes.certificate_expired)}}. Renew it, and restart
          {{outputs.about.product}} there.
      - code: crash
        when: not empty(outputs.quorum.causes.crash)
        message: >-
          {{outputs.about.product}} ends with an error on {{join(outputs.quorum.causes.crash)}}. Correct what its log
          names, and start it.
      - code: not_installed
        when: not empty(outputs.quorum.causes.not_installed)
        message: >-
          {{outputs.about.product}} is not installed on {{join(outputs.quorum.causes.not_installed)}}. Install and
          configure it, and do not start it.
      - code: interrupted
        when: not empty(outputs.quorum.causes.interrupted)
        message: >-
          A raft/peers.json waits on {{join(outputs.quorum.causes.interrupted)}}, and counts at the next start. If a run
          left it, resume or undo that: `refloat runs`. Otherwise remove it.
      - code: no_answer
        when: not empty(outputs.quorum.causes.no_answer)
        message: >-
          {{outputs.about.product}} runs on {{join(outputs.quorum.causes.no_answer)}} and does not answer. Check the
          address of its API, or restart it.
      - code: requests_hang
        when: not empty(outputs.quorum.causes.requests_hang)
        message: >-
          Requests to {{join(outputs.quorum.causes.requests_hang)}} get no answer. If all do so, the leader's disk may
          hang: check it, and stop {{outputs.about.product}} there so that another server leads.
      - code: requests_fail
        when: not empty(outputs.quorum.causes.requests_fail)
        message: Requests to {{join(outputs.quorum.causes.requests_fail)}} fail. Read the log there.
      - code: not_asked
        when: not empty(outputs.quorum.causes.not_asked)
        message: >-
          refloat could not send a client's request to {{join(outputs.quorum.causes.not_asked)}}, so it cannot tell
          whether clients are served.
      - code: diverged
        when: not empty(outputs.quorum.causes.diverged)
        message: >-
          The data of {{join(outputs.quorum.causes.diverged)}} differs from that of the others, so answers depend on the
          server. Decide which is right, and replace the other with {{outputs.about.rejoin}} and discard_data=true.
      - code: newer_data
        when: not empty(outputs.quorum.causes.newer_data)
        message: >-
          {{join(outputs.quorum.causes.newer_data)}} may have writes that the cluster lacks, and must not start with
          them. To give them up, run {{outputs.about.rejoin}} with discard_data=true.
      - code: two_histories
        when: not empty(outputs.quorum.causes.two_histories)
        message: >-
          {{join(outputs.quorum.causes.two_histories)}} and {{outputs.quorum.newest}} have different histories, as after
          a recovery without a fence. Decide whose data stays, and name the others as `lost` of {{outputs.about.force}}.
      - code: damaged
        when: not empty(outputs.quorum.causes.damaged)
        message: >-
          The data of {{join(outputs.quorum.causes.damaged)}} is damaged, and is the newest. Repair it, or give it up:
          {{outputs.about.force}} with discard_data=true.
      - code: rolled_back
        when: not empty(outputs.quorum.causes.rolled_back)
        message: >-
          {{join(outputs.quorum.causes.rolled_back)}} has lost writes since a recovery read its data. That run may have
          kept them beside the data, there as *.before-RUN or elsewhere as *.fenced-RUN: put the newest copy back. To
          give them up, delete *.last-entry.json beside the data folder.
      - code: unread_note
        when: not empty(outputs.quorum.causes.unread_note)
        message: >-
          The file *.last-entry.json beside the data folder of {{join(outputs.quorum.causes.unread_note)}} cannot be
          read, so a disk that has gone back in time would not show. Repair that file. If you cannot, check that no copy
          in *.before-RUN or *.fenced-RUN is newer than the data in use. Then delete only *.last-entry.json.
      - code: unlisted
        when: not empty(outputs.quorum.causes.unlisted)
        message: >-
          {{join(outputs.quorum.causes.unlisted)}} is in Raft and may still run, but the inventory lacks it. Add it to
          the group of servers.
      - code: unread
        when: not empty(outputs.quorum.causes.unread)
        message: >-
          The Raft log of {{join(outputs.quorum.causes.unread)}} cannot be read, and may be the newest:
          {{outputs.quorum.table.find(row => row.server in outputs.quorum.causes.unread).why}}. Repair that if you can.
      - code: no_data
        when: not empty(outputs.quorum.causes.no_data)
        message: >-
          No reachable server has usable data. Is its disk mounted? An earlier recovery keeps copies beside the data,
          as *.fenced-RUN or *.before-RUN. If the data is gone, restore a backup with {{outputs.about.restore}}.
      - code: catching_up
        when: not empty(outputs.quorum.causes.catching_up)
        message: >-
          The leader has not yet given a vote to {{join(outputs.quorum.causes.catching_up)}} at the current address. If
          this lasts, read the logs.
      - code: election
        when: not empty(outputs.quorum.causes.election)
        message: Enough servers run to elect a leader, so an election may be under way. If this lasts, read their logs.
