drill: consul/quorum-loss-podman
title: Of three servers in containers of podman, one has lost its power and one its data
runbook: consul/quorum-loss
params: { lost: "consul-[2:3]", canary_key: drill/old }
answers: { agree: dc1 }
expect: { outcome: ok, changed: [ stop, fence-service ], duties: [ consul-3/fence ] }
lab: &three { kit: consul-podman, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }

setup:
  - { id: data, hosts: consul-1, run: curl -fsS -X PUT -d kept 127.0.0.1:8500/v1/kv/drill/old }

faults:
  - power_off: consul-3
  - run: { hosts: consul-2, command: podman kill consul && podman stop consul && rm -r /var/lib/consul/* }
  - wait: { hosts: consul-1, until: '[ "$(curl -s 127.0.0.1:8500/v1/status/leader | tr -cd 0-9)" = "" ]' }

verify:
  - id: data-intact
    hosts: consul-1
    require: { command: "curl -fsS '127.0.0.1:8500/v1/kv/drill/old?raw&consistent'", that: result.value == "kept" }

random:
  area: consul
  labs:
    three: { weight: 1, lab: *three }

  service: consul
  data: /var/lib/consul
  faults:
    stop: { weight: 2 }
    restart: { weight: 1 }
    power_off: { weight: 3, causes: [ silent ] }
    wipe_data: { weight: 3, causes: [ no_data ] }
  wait_on: [ election ]
  decide_on: [ two_histories, two_leaders, newer_data, unread, rolled_back ]

  commands:
    write: '[ "$(curl -fsS -X PUT -d "$VALUE" "127.0.0.1:8500/v1/kv/outages/$VALUE")" = true ]'
    read: |                    # 404: there is no key
      all=$(curl -fsS -w '\n%{http_code}' '127.0.0.1:8500/v1/kv/outages/?keys&consistent') ||
        [ "${all##*$'\n'}" = 404 ] || exit 1
      jq -r 'arrays[][8:]' <<<"$all"
    follows: curl -fsS "127.0.0.1:8500/v1/kv/outages/$VALUE?stale" >/dev/null
    leads: curl -fsS 127.0.0.1:8500/v1/agent/self | grep -q '"state":"Leader"'
    stored: grep -rsahoE 'Key.outages/[0-9]+' "$DATA/raft" | cut -d/ -f2 || true
    kept: |
      {
        grep -rsahoE 'Key.outages/[0-9]+' "$DATA"/raft.* || true
        grep -rsahoE 'Key.outages/[0-9]+' "$DATA".before-*/raft || true
        for backup in "$DATA".before-*.tar.gz; do gzip -dc "$backup" 2>/dev/null | grep -aoE 'Key.outages/[0-9]+' || true; done
      } | cut -d/ -f2
    log: podman logs --tail 1000 consul 2>&1
