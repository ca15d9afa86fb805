drill: consul/quorum-loss-podman
title: Of three servers in containers of podman, one has lost its power and one its data
runbook: consul/quorum-loss
params: { lost: "consul-[2:3]", canary_key: drill/old }
answers: { agree: dc1 }
expect: { outcome: ok, changed: [ stop, fence-service ], duties: [ consul-3/fence ] }
lab: { kit: consul-podman, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }

setup:
  - { id: data, hosts: consul-1, run: curl -fsS -X PUT -d kept 127.0.0.1:8500/v1/kv/drill/old }

faults:
  - power_off: consul-3
  - run: { hosts: consul-2, command: podman kill consul && podman stop consul && rm -r /var/lib/consul/* }
  - wait: { hosts: consul-1, until: '[ "$(curl -s 127.0.0.1:8500/v1/status/leader | tr -cd 0-9)" = "" ]' }

verify:
  - id: data-intact
    hosts: consul-1
    require: { command: curl -fsS '127.0.0.1:8500/v1/kv/drill/old?raw&consistent', that: result.value == "kept" }
