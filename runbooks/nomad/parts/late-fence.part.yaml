part: nomad/late-fence
description: |
  The duty for a lost server that comes back: stops Nomad there, and moves its Raft data aside.
  The leader gives such a server its vote again, so the newest survivor first takes it out of Raft and gossip.
needs: { parts: [ raft/give-up ] }

steps:
  - id: fence
    title: Fence the other lost servers when they come back
    why: The fence stops such a server, also if it votes. It asks again if writes would be lost.
    hosts: "lost:!fenceable"
    reach: later               # a duty until then
    steps:
      - id: now                # refuses if the cluster needs this server
        title: Compare it with the recovered cluster
        inspect: { again: cluster, servers: survivors, require: fence, as: back }
      - id: old
        when: outputs.now.late.due   # not if a later run has made it a member
        env:                   # for the commands on the newest survivor
          NOMAD: '{{outputs.now.each[targets.newest.one.name].env.PROGRAM}}'
          NOMAD_ADDR: '{{outputs.now.each[targets.newest.one.name].env.NOMAD_ADDR}}'
          NOMAD_CACERT: '{{outputs.now.each[targets.newest.one.name].env.NOMAD_CACERT ?? ""}}'
          NOMAD_CLIENT_CERT: '{{outputs.now.each[targets.newest.one.name].env.NOMAD_CLIENT_CERT ?? ""}}'
          NOMAD_CLIENT_KEY: '{{outputs.now.each[targets.newest.one.name].env.NOMAD_CLIENT_KEY ?? ""}}'
          NOMAD_TLS_SERVER_NAME: '{{outputs.now.each[targets.newest.one.name].env.NOMAD_TLS_SERVER_NAME ?? ""}}'
        steps:
          - id: ends-work
            when: not empty(outputs.back.work)
            note: "The fence of {{host.name}} also stops {{outputs.back.work}}."
          - id: has-written
            when: not empty(outputs.now.fence.loses)
            note: "{{outputs.now.late.question}}"
          - id: accept-fence
            title: Confirm a fence that loses writes
            when: not empty(outputs.now.fence.loses)
            confirm:
              loses: outputs.now.late.loses
              message: "Fence the server that is back? Clients lose the writes of its side."

          - id: leave
            title: Take its vote (nomad operator raft remove-peer)
            why: Stopping a voter could cost the quorum. If it gets its vote again, it has to run once more.
            when: outputs.back.has_service
            repeat: { at_most: 4, delay: 100ms, until: { that: outputs.forget.value, message: it keeps its vote } }
            steps:
              - id: disable    # only a stop disables a container
                title: Keep it from starting at boot
                when: not outputs.back.service.contains(":")
                service: { name: "{{outputs.back.service}}", enabled: false }
              - id: once-more
                title: Start it if it votes again
                when: index > 0
                service: { name: "{{outputs.back.service}}", state: started, wait: false }
              - id: fence-vote   # it may join just after it was removed
                title: Take its vote (nomad operator raft remove-peer)
                run_on: newest
                timeout: 20s
                retry: { attempts: 10, delay: 1s }
                run:
                  command: timeout 10 "$NOMAD" operator raft remove-peer -peer-id {{outputs.now.late.id}}
                  ok_codes: [ 0, 1, 124, 143 ]   # after an error or a timeout, `done_when` decides
                done_when:
                  command: '"$NOMAD" operator raft list-peers'
                  that: not result.value.contains(outputs.now.late.id)
              - id: halt
                title: Stop Nomad
                service: { name: "{{outputs.back.service}}", state: stopped, enabled: false, kill_after: 2s }
              - id: forget     # else the leader adds it again
                title: Take it out of gossip (nomad server force-leave)
                run_on: newest
                parse: bool    # whether it is out of Raft
                run:
                  idempotent: true
                  command: |
                    timeout 5 "$NOMAD" server force-leave {{outputs.now.late.name}} >&2 || true
                    timeout 5 "$NOMAD" operator raft remove-peer -peer-id {{outputs.now.late.id}} >&2 || true
                    if peers=$(timeout 5 "$NOMAD" operator raft list-peers) &&
                      ! echo "$peers" | grep -qF {{outputs.now.late.id}}
                    then echo true; else echo false; fi

          - id: vote-again     # a duty that is tried again repeats no change
            title: Take its vote (nomad operator raft remove-peer)
            run_on: newest
            timeout: 20s
            retry: { attempts: 10, delay: 1s }
            run:
              command: timeout 10 "$NOMAD" operator raft remove-peer -peer-id {{outputs.now.late.id}}
              ok_codes: [ 0, 1, 124, 143 ]   # after an error or a timeout, `done_when` decides
            done_when:
              command: '"$NOMAD" operator raft list-peers'
              that: not result.value.contains(outputs.now.late.id)
          - id: has-left
            title: Is it out of Raft?
            run_on: newest
            require:
              command: '"$NOMAD" operator raft list-peers'
              that: not result.value.contains(outputs.now.late.id)
              message: "it votes: take it out of Raft"

          - include: raft/stop-returned
          - id: in-reach
            title: "Is its data in reach?"
            require: { that: empty(outputs.now.late.hidden), message: "{{outputs.now.late.hidden}}" }
          - include: raft/move-returned

          - id: late-vote      # the leader may have added it meanwhile
            title: Take its vote (nomad operator raft remove-peer)
            run_on: newest
            timeout: 20s
            retry: { attempts: 10, delay: 1s }
            run:
              command: timeout 10 "$NOMAD" operator raft remove-peer -peer-id {{outputs.now.late.id}}
              ok_codes: [ 0, 1, 124, 143 ]   # after an error or a timeout, `done_when` decides
            done_when:
              command: '"$NOMAD" operator raft list-peers'
              that: not result.value.contains(outputs.now.late.id)
