drill: @name@
title: Two of three servers lose power
runbook: @name@
params: { lost: "@host@-[2:3]" }
answers: { agree: @service@ }  # what the operator types
expect: { outcome: ok, changed: [ peers, start ], duties: [ @host@-2/fence, @host@-3/fence ] }

lab:                           # hosts on this machine, which exist only during the drill
  kit: consul                  # Consul stands in for your service until you write its kit: refloat schema kit
  hosts:
    @host@-[1:3]:
      groups: [ @hosts@, consul_servers ]
      vars: { service: consul, process: consul agent, service_user: consul, data_dir: /var/lib/consul }

setup:
  - id: old
    hosts: @host@-1
    run: consul kv put before/outage kept
  - id: replicated
    hosts: @host@-1
    wait: { within: 30s, until: { command: consul kv get -stale before/outage } }

faults:                        # what breaks; all faults: refloat schema drill
  - power_off: "@host@-[2:3]"
  - wait: { hosts: @host@-1, until: "consul info | grep -q 'state = Candidate'" }

verify:                        # what must hold after the run
  - id: has-old-data
    hosts: @host@-1
    require: { command: consul kv get before/outage, that: result.value == "kept" }

variants:
  - name: nothing is broken
    faults: []
    expect: { outcome: refused, step: lost-quorum, code: symptom-absent, unchanged: [ @host@-1, @host@-2, @host@-3 ] }
