drill: consul/pods
title: Nothing is broken; with --random, faults hit the pods and nodes of a real Kubernetes
runbook: consul/server
expect: { outcome: ok, changed: [] }
lab: &three { kit: consul-pods, hosts: { "consul-server-[0:2]": { groups: [nodes, consul_servers] }, control-1: { groups: [control] } } }
faults: []

random:
  area: consul
  hosts: nodes
  labs:
    three: { weight: 3, settle: 20s, inventory: consul/pods, lab: *three }
    one:
      weight: 1
      settle: 20s
      inventory: consul/pods
      lab: { kit: consul-pods, hosts: { consul-server-0: { groups: [nodes, consul_servers] }, control-1: { groups: [control] } } }

  service: consul
  data: /var/lib/consul
  faults:                      # the kubelet starts what is killed; a restart and each fault of the data make the pod anew
    kill: { weight: 2 }
    restart: { weight: 2 }
    reboot: { weight: 1 }
    pause: { weight: 1, causes: [ no_answer ] }
    power_off: { weight: 3, causes: [ silent ] }
    destroy: { weight: 4, causes: [ silent ] }
    wipe_data: { weight: 4, causes: [ no_data ] }
    stale_data: { weight: 2, causes: [ newer_data, two_histories ] }
    damage_data: { weight: 2, causes: [ no_data, crash, damaged ], path: raft/raft.db }
  wait_on: [ election ]
  decide_on: [ two_histories, two_leaders, newer_data, unread, rolled_back ]

  commands:
    setup: |
      cat >/root/api <<'END'
      path=$1
      shift
      exec in-pod curl -fsS "$@" "127.0.0.1:8500/v1/$path"
      END
    write: '[ "$(sh /root/api "kv/outages/$VALUE" -X PUT -d "$VALUE")" = true ]'
    update: '[ "$(sh /root/api "kv/outages/$KEY" -X PUT -d "$VALUE")" = true ]'
    delete: '[ "$(sh /root/api "kv/outages/$KEY" -X DELETE)" = true ]'
    read: |                    # 404: there is no key
      all=$(sh /root/api 'kv/outages/?recurse&consistent' -w '\n%{http_code}') || [ "${all##*$'\n'}" = 404 ] || exit 1
      jq -r 'arrays[] | "\(.Key[8:]) \(.Value // "" | @base64d)"' <<<"$all"
    follows: sh /root/api "kv/outages/$VALUE?stale" >/dev/null
    leads: sh /root/api agent/self | grep -q '"state":"Leader"'
    stored: grep -rsahoE 'Key.outages/[0-9]+' "$DATA/raft" | cut -d/ -f2 || true
    kept: |
      {
        grep -rsahoE 'Key.outages/[0-9]+' "$DATA"/raft.* || true
        grep -rsahoE 'Key.outages/[0-9]+' "$DATA"/refloat.before-*/raft || true
        for backup in "$DATA"/refloat.before-*.tar.gz; do gzip -dc "$backup" 2>/dev/null | grep -aoE 'Key.outages/[0-9]+' || true; done
      } | cut -d/ -f2
    log: cat /var/log/pods/consul_*/consul/*.log | tail -n 1000
