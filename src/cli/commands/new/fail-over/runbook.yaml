runbook: @name@
title: Move @service@ from a failed host to a standby
risk: reversible

params:
  failed: { type: host, of: @hosts@, description: The host that @service@ ran on }
  standby: { type: host, of: "@hosts@:!failed", description: The host that takes over }

vars:                          # an inventory can set them for each host
  service: { type: string, default: @service@ }

rehearse:                      # for the nightly check, which nobody gives hosts
  params: { failed: "@hosts@[0]", standby: "@hosts@[1]" }

defaults: { sudo: true }       # some service managers answer only root

steps:
  - id: reach
    title: Does the failed host answer?
    pick:
      alive: { from: failed, reachable: true, at_least: 0 }

  - id: see
    title: Where does it run?
    hosts: standby:alive
    gather:
      state: { service: "{{vars.service}}", optional: true, value: result.state }

  # The outage. Where it is absent, a run is refused before it changes anything.
  - id: is-down
    title: Does it run nowhere?
    symptom:
      every: { hosts: "standby:alive", that: outputs.see.state != "running" }
      message: "@service@ runs: there is nothing to fail over"

  # What makes it safe, asked before the first change.
  - id: is-installed
    title: Can the standby run it?
    hosts: standby
    require: { that: outputs.see.state != "absent", message: "{{host.name}} has no service {{vars.service}}" }

  - id: is-off
    title: Is the failed host off?
    why: It does not answer, so only you can tell. On two hosts at once, @service@ may corrupt its data.
    when: empty(targets.alive)
    confirm:
      message: |
        {{targets.failed.one.name}} does not answer. Switch it off.
        When it returns: refloat duty {{run.id}}, which disables @service@ there.
      type: "{{targets.failed.one.name}}"

  - id: move
    title: Stop it on the failed host, start it on the standby
    on_failure: undo           # newest first
    steps:
      - id: fence
        hosts: failed
        reach: later           # a host that does not answer gets it when it is back
        service: { name: "{{vars.service}}", state: stopped, enabled: false }
      - id: start
        hosts: standby
        service: { name: "{{vars.service}}", state: started, enabled: true }

  # The proof that it helped.
  - id: stays-up
    title: Does it stay up?
    hosts: standby
    wait: { within: 30s, hold: 2s, until: { service: "{{vars.service}}" } }
