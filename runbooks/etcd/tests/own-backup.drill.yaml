drill: etcd/own-backup
title: Your snapshot is restored on three new members, and then two of them lose power
runbook: etcd/quorum-loss-restore
lab: { kit: etcd-backup, hosts: { "etcd-[1:3]": { groups: [etcd] } } }
answers: { agree: main, restore/agree: main, restore/other-cluster: other }
expect: { outcome: ok }

setup:
  - id: began
    set: { at: "{{ago(run.started_at)}}" }
  - id: restore
    use:
      runbook: etcd/backup-restore
      params: { backup: "{{values.backup}}", discard_data: true, password: "{{params.password}}" }
  - id: ended
    set: { at: "{{ago(run.started_at)}}" }
  - id: holds
    hosts: etcd-1
    env: &login { ETCDCTL_USER: "{{null if empty(params.password) else params.user}}", ETCDCTL_PASSWORD: "{{params.password}}" }
    gather:
      version: { command: etcd --version, parse: { regex: 'Version: (?<it>\S+)' }, value: result.value.it }
      keys: &keys
        command: etcdctl --command-timeout 30m get "" --prefix --limit 1 --keys-only -w json
        parse: json
        value: result.value?.count ?? 0
        timeout: 30m
      bytes: { command: "etcdctl endpoint status -w json", parse: json, value: "result.value[0].Status.dbSize" }
  - id: result
    note: |
      The backup restores with etcd {{outputs.holds.version}}, in {{round(outputs.ended.at - outputs.began.at)}} s.
      Keys: {{outputs.holds.keys}}. Size of the database: {{round(outputs.holds.bytes / 1000000.0, 2)}} MB.

faults:
  - power_off: "etcd-[2:3]"
  - wait: { hosts: etcd-1, timeout: 5m, until: "curl -s 127.0.0.1:2379/metrics | grep -qx 'etcd_server_has_leader 0'" }

verify:
  - { id: left, hosts: etcd-1, env: *login, gather: { keys: *keys } }
  - { id: result, note: "Keys after the recovery: {{outputs.left.keys}}." }
