drill: consul/own-backup
title: Your snapshot is restored on three new servers, and then two of them lose power
runbook: consul/quorum-loss
lab: { kit: consul-backup, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }
params: { lost: "consul-[2:3]" }
answers: { agree: "{{values.datacenter}}", restore/agree: "{{values.datacenter}}", restore/other-cluster: other }
expect: { outcome: ok }

setup:
  - id: send
    hosts: consul-1
    sudo: true
    copy: { from_host: controller, from_sudo: false, from: "{{values.backup}}", to: /root/backup.snap, mode: "0600" }
  - id: began
    set: { at: "{{ago(run.started_at)}}" }
  - id: restore
    use: { runbook: consul/snapshot-restore, params: { snapshot: /root/backup.snap, data_is_useless: true } }
  - id: ended
    set: { at: "{{ago(run.started_at)}}" }
  - id: holds
    hosts: consul-1
    gather:
      version: { command: consul version, parse: lines, value: first(result.value) }
      keys: &keys
        command: all=$(consul kv get -keys -separator= "") && { echo "$all" | grep -Evc '^(refloat/canary)?$' || true; }
        timeout: 1h
      intentions: { http: { api: consul, path: /v1/connect/intentions }, parse: json, value: known(len(result.body)), optional: true }
  - id: result
    note: |
      The backup restores with {{outputs.holds.version}}, in {{round(outputs.ended.at - outputs.began.at)}} s.
      Datacenter: {{values.datacenter}}. Keys: {{outputs.holds.keys}}. Intentions: {{outputs.holds.intentions ?? 0}}.

faults:
  - power_off: "consul-[2:3]"
  - wait: { hosts: consul-1, timeout: 5m, until: 'consul info | grep -q "leader_addr = $"' }

verify:
  - { id: left, hosts: consul-1, gather: { keys: *keys } }
  - { id: result, note: "Keys after the recovery: {{outputs.left.keys}}." }
