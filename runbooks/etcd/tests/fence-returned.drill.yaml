drill: etcd/fence-returned
title: The old members are back as a second cluster
runbook: etcd/fence-returned
lab: { kit: etcd, hosts: { "etcd-[1:3]": { groups: [etcd] } } }
params: { lost: "etcd-[2:3]" }
answers: { agree: "yes", accept-fence: "yes", force/agree: main }

setup:                         # as if they had been away during the recovery
  - { id: down, hosts: etcd, sudo: true, service: { name: etcd, state: stopped, kill_after: 200ms } }
  - { id: away, hosts: "etcd-[2:3]", sudo: true, run: cd /var/lib/etcd && mv default/member away }
  - { id: force, use: { runbook: etcd/quorum-loss-restore, params: { lost: "etcd-[2:3]" } } }
  - { id: back, hosts: "etcd-[2:3]", sudo: true, run: cd /var/lib/etcd && rm default/member && mv away default/member }
  - { id: start, hosts: "etcd-[2:3]", sudo: true, service: { name: etcd, state: started } }
  - { id: writes, hosts: etcd-2, run: { command: etcd-admin put theirs 1, idempotent: true }, retry: { attempts: 10 } }
faults: []
expect: { outcome: ok, changed: [ fence-data ], unchanged: [ etcd-1 ] }

verify:
  - { id: is-fenced, hosts: "etcd-[2:3]", sudo: true, run: "[ -f /var/lib/etcd/default/member ] && ! pgrep -x etcd" }
