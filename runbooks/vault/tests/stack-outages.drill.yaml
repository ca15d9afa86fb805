drill: vault/stack-outages
title: Nothing is broken in a stack of Consul, Vault and Nomad; with --random, faults hit any hosts
runbook: vault/survey
expect: { outcome: ok, changed: [], outputs: { state: healthy } }
lab: &three
  kit: stack
  systemd: true
  hosts: { "node-[1:3]": { groups: [ nodes, consul_servers, vault_servers, nomad_servers ] } }
faults: []

variants:
  - name: Consul refuses Vault's token
    faults:
      - run:
          hosts: nodes
          command: |
            echo 'acl { enabled = true, default_policy = "deny" }' >/etc/consul.d/acl.hcl
            systemctl restart consul
      - wait: { hosts: nodes, until: "api vault sys/leader --no-fail | grep -q 'code: 403'" }
    expect: { outcome: ok, outputs: { state: outage, summary: Consul refuses Vault's token. } }

  - name: somebody else holds Vault's lock
    faults:
      - run: { hosts: nodes, command: systemctl restart vault }
      - wait:
          hosts: node-1
          until: |
            session=$(api consul session/create -X PUT | jq -r .ID)
            api consul "kv/vault/core/lock?acquire=$session&flags=3304740253564472344" -X PUT -d other | grep -q true
      - wait: { hosts: nodes, until: api vault sys/seal-status }
      - run:
          hosts: nodes
          command: |
            for key in {{values.init.keys[0]}} {{values.init.keys[1]}} {{values.init.keys[2]}}; do
              api vault sys/unseal -d "{\"key\": \"$key\"}"
            done
    expect: { outcome: ok, outputs: { state: outage, summary: Vault waits for its lock in Consul. } }

random:                        # faults of a process or of data hit Consul, on which Vault stands
  from_host: true
  answers: { key: "{{values.init.keys}}" }
  labs:
    three: { settle: 20s, lab: *three }

  service: consul
  data: /var/lib/consul
  faults:
    kill: { weight: 2 }
    stop: { weight: 2 }
    reboot: { weight: 2 }
    power_off: { weight: 4, causes: [ silent ] }
    destroy: { weight: 5, causes: [ silent, no_data ] }
    partition: { weight: 1, causes: [ partition ] }
    isolate: { weight: 1, causes: [ silent ] }
    wipe_data: { weight: 1, causes: [ no_data ] }
    restart_vault: { like: online_change, command: systemctl restart vault }
    stop_nomad: { like: online_change, command: systemctl stop nomad }
  wait_on: [ election, catching_up ]
  decide_on: [ two_histories, two_leaders, newer_data, rolled_back ]

  commands:                    # a write counts once Nomad and Vault both have it
    write: |
      api nomad "var/outages/$VALUE/x" -m 5 -X PUT -d '{ "Items": { "is": "written" } }' | grep -q ModifyIndex &&
        api vault "secret/outages/$VALUE" -m 5 -d '{ "is": "written" }'
    read: |
      set -o pipefail
      secrets=$(api vault 'secret/outages?list=true' | jq -r '.data.keys[]' | sort) || exit
      variables=$(api nomad 'vars?prefix=outages/' | jq -r '.[].Path | split("/")[1]' | sort) || exit
      comm -12 <(echo "$secrets") <(echo "$variables")
    leads: api consul agent/self | grep -q '"leader":"true"'
    follows: api nomad "var/outages/$VALUE/x?stale" && api consul 'kv/vault/logical/?keys&stale' | grep -q "outages/$VALUE\""
    stored: |                  # values are encrypted, and their paths are not
      keys() { LC_ALL=C grep -rsahoE 'outages/[0-9]+' "$1" | cut -d/ -f2 | sort -u; }
      comm -12 <(keys "$DATA/raft") <(keys /var/lib/nomad/server/raft)
    kept: |
      for copy in "$DATA"/raft.*-* "$DATA".before-* /var/lib/nomad/server/raft.*-* /var/lib/nomad/server.before-*; do
        if [ -d "$copy" ]; then find "$copy" -type f -exec cat {} +; elif [ -f "$copy" ]; then zcat "$copy"; fi
      done | LC_ALL=C grep -aoE 'outages/[0-9]+' | cut -d/ -f2 | sort -u || true
    tasks: pgrep -xf '/bin/sleep 777777' || true
    unlock: |
      for key in {{words(values.init.keys[0:3])}}; do api vault sys/unseal -m 10 -d "{\"key\": \"$key\"}"; done
    state: |
      set -o pipefail
      api vault secret/canary | jq -c .data && api nomad var/canary | jq -c .Items &&
        api nomad jobs | jq -c '.[] | [.ID, .JobModifyIndex, .Stop]'
    settings: find /etc/{consul,vault,nomad}.d -printf '%p %m %U:%G\n' -type f -exec cksum {} +
    log: journalctl -u consul -u vault -u nomad -n 2000
