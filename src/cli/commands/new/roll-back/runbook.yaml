runbook: @name@
title: Roll @service@ back to another release
risk: reversible

params:
  release: { type: path, description: The release folder to serve instead, example: /srv/@service@/releases/41 }

vars:                          # an inventory can set them for each host
  service: { type: string, default: @service@ }
  current: { type: path, default: /srv/@service@/current, description: The link to the release that is served }
  health_url: { type: string, default: "http://127.0.0.1:8080/healthz" }

rehearse:                      # the nightly check has no release to go back to: any folder will do
  params: { release: /srv/@service@/releases }

steps:
  # The outage. Where it is absent, a run is refused before it changes anything.
  - id: is-broken
    title: Is the current release broken?
    hosts: @hosts@
    symptom:
      http: "{{vars.health_url}}"
      that: result.status != 200
      message: the current release is healthy

  # What makes it safe, asked on all hosts before the first change.
  - id: is-there
    title: Is the other release there?
    hosts: @hosts@
    require:
      path: "{{params.release}}"
      that: result.kind == "directory"
      message: "there is no folder {{params.release}}"

  - id: roll-back
    title: Switch one host after the other
    hosts: @hosts@
    rolling: 1                 # the next host only when this one is healthy
    sudo: true
    on_failure: undo           # the host that failed serves its old release again
    steps:
      - id: switch
        link: { path: "{{vars.current}}", to: "{{params.release}}" }

      - id: restart            # an undo repeats it, after the link is back
        service: { name: "{{vars.service}}", state: restarted }

      # The proof that it helped.
      - id: is-healthy
        wait:
          within: 30s
          hold: 2s
          until: { http: "{{vars.health_url}}", that: result.status == 200 }
