runbook: @name@
title: Restart @service@ where it is down
risk: reversible

vars:                          # an inventory can set them for each host
  service: { type: string, default: @service@ }

defaults: { sudo: true }       # some service managers answer only root

steps:
  - id: see
    title: Where does it run?
    hosts: @hosts@
    gather:                    # optional: that it is down is an answer, and no error
      state: { service: "{{vars.service}}", optional: true, value: result.state }

  # The outage. Where it is absent, a run is refused before it changes anything.
  - id: is-down
    title: Is it down somewhere?
    symptom:
      - count: { hosts: @hosts@, that: outputs.see.state != "running", at_least: 1 }
        message: "@service@ runs on all hosts"

  # What makes it safe, asked on all hosts before the first change.
  - id: is-wanted
    title: Is it meant to run there?
    hosts: @hosts@
    require:
      service: "{{vars.service}}"
      that: result.enabled != false
      message: "@service@ is disabled: somebody stopped it on purpose"

  - id: restart
    title: Restart it where it is down
    why: Hosts on which it runs are left alone.
    hosts: @hosts@
    when: outputs.see.state != "running"
    service: { name: "{{vars.service}}", state: restarted }

  # The proof that it helped.
  - id: runs
    title: Does it stay up?
    hosts: @hosts@
    wait: { within: 30s, hold: 2s, until: { service: "{{vars.service}}" } }
