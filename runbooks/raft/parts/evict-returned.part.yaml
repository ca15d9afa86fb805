part: raft/evict-returned
description: |
  Stops a lost server that has come back, and moves its Raft data aside. The leader gives such a server its vote again,
  so the newest survivor first takes it out of Raft and gossip. The step `commands` gives the words of the product's
  commands: `list_peers`, `remove_peer`, which gets an ID, and `force_leave`, which gets a name.
needs: { steps: [ server, now, back, commands ], targets: [ newest ] }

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
    title: Take its vote
    why: Stopping a voter could cost the quorum. If it gets its vote again, it has to run once more.
    when: outputs.back.has_service
    repeat: { at_most: 4, delay: 100ms, until: { that: outputs.forget.value, message: it keeps its vote } }
    steps:
      - id: disable            # only a stop disables a container
        title: Keep it from starting at boot
        when: not outputs.back.service.contains(":")
        service: { name: "{{outputs.back.service}}", enabled: false }
      - id: once-more
        title: Start it if it votes again
        when: index > 0
        service: { name: "{{outputs.back.service}}", state: started, wait: false }
      - id: fence-vote         # it may join just after it was removed
        title: Take its vote (raft remove-peer)
        run_on: newest
        env: &path { PATH: "{{outputs.now.each[targets.newest.one.name]?.path}}" }
        timeout: 20s
        retry: { attempts: 10, delay: 1s }
        run: &remove
          command: timeout 10 {{words(outputs.commands.remove_peer)}} {{outputs.now.late.id}}
          ok_codes: [ 0, 1, 124, 143 ]   # after an error or a timeout, `done_when` decides
        done_when: &is-out
          command: "{{words(outputs.commands.list_peers)}}"
          that: not result.value.contains(outputs.now.late.id)
      - id: halt
        title: Stop the server
        service: { name: "{{outputs.back.service}}", state: stopped, enabled: false, kill_after: 2s }
      - id: forget             # else the leader adds it again
        title: Take it out of gossip (force-leave)
        run_on: newest
        env: *path
        parse: bool            # whether it is out of Raft
        run:
          idempotent: true
          command: |
            timeout 5 {{words(outputs.commands.force_leave)}} {{outputs.now.late.name}} >&2 || true
            timeout 5 {{words(outputs.commands.remove_peer)}} {{outputs.now.late.id}} >&2 || true
            if peers=$(timeout 5 {{words(outputs.commands.list_peers)}}) &&
              ! echo "$peers" | grep -qF {{outputs.now.late.id}}
            then echo true; else echo false; fi

  - id: vote-again             # a duty that is tried again repeats no change
    title: Take its vote, if it still has one
    run_on: newest
    env: *path
    timeout: 20s
    retry: { attempts: 10, delay: 1s }
    run: *remove
    done_when: *is-out
  - id: has-left
    title: Is it out of Raft?
    run_on: newest
    env: *path
    require:
      command: "{{words(outputs.commands.list_peers)}}"
      that: not result.value.contains(outputs.now.late.id)
      message: "it votes: take it out of Raft"

  - include: raft/stop-returned
  - id: in-reach
    title: "Is its data in reach?"
    require: { that: empty(outputs.now.late.hidden), message: "{{outputs.now.late.hidden}}" }
  - include: raft/move-returned

  - id: late-vote
    title: Take its vote, if the leader has added it meanwhile
    run_on: newest
    env: *path
    timeout: 20s
    retry: { attempts: 10, delay: 1s }
    run: *remove
    done_when: *is-out
