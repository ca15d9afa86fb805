drill: etcd/second-outage
title: A restored cluster is stopped, loses its quorum, and gets a copy of that recovery back
runbook: etcd/quorum-loss-restore
lab: { kit: etcd, hosts: { "etcd-[1:3]": { groups: [etcd] } } }
answers: { agree: main, restore/agree: main, back/agree: main }

setup:
  - id: save
    hosts: etcd-1
    sudo: true
    run: { command: etcd-admin put saved 1 && etcd-admin snapshot save /var/tmp/etcd.db && etcd-admin put late 1, idempotent: true }
    retry: { attempts: 10 }
  - { id: crash, hosts: etcd, sudo: true, service: &stopped { name: etcd, state: stopped, kill_after: 200ms } }
  - id: restore
    use: { runbook: etcd/backup-restore, params: { backup: /var/tmp/etcd.db, backup_host: etcd-1, discard_data: true } }
  - { id: write, hosts: etcd-1, sudo: true, run: etcd-admin put restored 1 && etcd-admin get restored }
  - { id: stop, hosts: etcd, sudo: true, service: *stopped }
  - { id: found, use: { runbook: etcd/survey } }
  - id: is-sound
    require: { that: [ len(outputs.found.returning) == 3, empty(outputs.found.start_loses) ] }
  - { id: again, use: { runbook: etcd/start-members } }

faults:
  - kill: { hosts: "etcd-[2:3]", process: etcd, keep_down: true }
  - wipe_data: { hosts: "etcd-[2:3]", path: /var/lib/etcd/default }
  - restart: { hosts: etcd-1, service: etcd }   # it then knows no leader
expect: { outcome: ok, outputs: { source: etcd-1 } }

verify:
  - { id: later, hosts: etcd-1, sudo: true, run: etcd-admin put later 1 }
  - { id: copy, hosts: etcd-1, sudo: true, gather: { path: { command: "set -- /var/lib/etcd/default/member.before-* && echo $2" } } }
  - id: room                   # each kept copy may have a spare log of 64 MB, and the lab's disks are small
    hosts: etcd
    sudo: true
    run: find /var/lib/etcd -path '*/member.before-*/wal/*.tmp' -delete
  - id: back
    use: { runbook: etcd/backup-restore, params: { backup: "{{outputs.copy.path}}", backup_host: etcd-1, discard_data: true } }
  - id: as-kept
    hosts: etcd
    sudo: true
    require:
      command: etcd-admin get --prefix "" --keys-only | grep .
      parse: lines
      timeout: 30s
      that: result.value.same_set(["saved", "restored"])
