test: @name@
inventory:                     # simulated hosts: nothing connects to yours
  @host@-[1:2]: { groups: [ @hosts@ ] }

params: { release: /srv/@service@/releases/1 }

world:                         # what the hosts are like, and what changes after a step
  @hosts@:
    files:
      /srv/@service@/releases/1: { kind: directory }
      /srv/@service@/current: { kind: link, target: /srv/@service@/releases/2 }
    services: { @service@: running }
    http: { "http://127.0.0.1:8080/healthz": &broken { status: 500 } }
    after: { restart: { http: { "http://127.0.0.1:8080/healthz": &healthy { status: 200 } } } }

cases:
  - name: both hosts roll back
    expect: { outcome: ok, changed: [ switch, restart ] }

  - name: the current release is healthy
    world: { @hosts@: { http: { "http://127.0.0.1:8080/healthz": *healthy } } }
    expect: { outcome: refused, step: is-broken, code: symptom-absent, unchanged: [ @host@-1, @host@-2 ] }

  - name: a host does not have the other release
    world: { @host@-2: { files: { /srv/@service@/releases/1: null } } }
    expect: { outcome: refused, step: is-there, unchanged: [ @host@-1, @host@-2 ] }

  - name: the other release is broken too, and the first host returns to the old one
    world: { @hosts@: { after: { restart: { http: { "http://127.0.0.1:8080/healthz": *broken } } } } }
    expect: { outcome: failed, step: is-healthy, undone: [ switch, restart ], unchanged: [ @host@-2 ] }

  - name: the nightly check is ready, with nothing to recover
    mode: check
    params: { release: /srv/@service@/releases }
    world: { @hosts@: { http: { "http://127.0.0.1:8080/healthz": *healthy } } }
    expect: { outcome: ok, absent: [ is-broken ] }
