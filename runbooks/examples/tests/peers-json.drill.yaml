drill: examples/peers-json
title: Three of five servers lose their power
runbook: examples/peers-json
params: { lost: "consul-[3:5]" }
answers: { agree: "yes" }
expect: { outcome: ok, changed: [ stop, peers, start ] }

lab:
  kit: consul
  hosts:
    "consul-[1:5]": { groups: [ consul_servers ] }

setup:
  - id: data
    hosts: consul-1
    run: consul kv put drill/7 v7
  - id: copied
    hosts: "consul-[1:2]"
    wait: { within: 30s, until: { command: consul kv get -stale drill/7 } }

faults:
  - power_off: consul-[3:5]
  - wait: { hosts: "consul-[1:2]", until: "consul info | grep -q 'leader_addr = $'" }

verify:
  - id: kept
    hosts: "consul-[1:2]"
    wait: { within: 30s, until: { command: consul kv get drill/7, that: result.value == "v7" } }
  - id: writes
    hosts: consul-1
    run: consul kv put drill/8 v8
