drill: @name@
title: A release is broken, and the one before is served again
runbook: @name@
params: { release: /srv/web/releases/2 }
expect: { outcome: ok, within: 1m, changed: [ switch, restart ] }

lab:                           # hosts on this machine, which exist only during the drill
  kit: web                     # nginx serves /srv/web/current on port 8080, in place of the real service
  hosts:
    @host@-[1:2]: { groups: [ @hosts@, web ], vars: { service: web, current: /srv/web/current } }

setup:
  - id: is-served
    hosts: @hosts@
    wait: { within: 30s, until: { http: "http://127.0.0.1:8080/healthz" } }

faults:                        # what breaks; all faults: refloat schema drill
  - run: { hosts: @hosts@, command: rm /srv/web/releases/1/healthz }

verify:                        # what must hold after the run
  - id: is-rolled-back
    hosts: @hosts@
    require: { http: "http://127.0.0.1:8080/", that: result.body.starts_with("release 2") }

variants:
  - name: the other release is broken too
    faults:
      - run: { hosts: @hosts@, command: rm /srv/web/releases/1/healthz /srv/web/releases/2/healthz }
    expect: { outcome: failed, step: is-healthy, undone: [ switch ] }
    verify:
      - id: is-undone
        hosts: @hosts@
        require: { path: /srv/web/current, that: result.target == "releases/1" }

  - name: nothing is broken
    faults: []
    expect: { outcome: refused, step: is-broken, code: symptom-absent, unchanged: [ @host@-1, @host@-2 ] }
    verify: []
