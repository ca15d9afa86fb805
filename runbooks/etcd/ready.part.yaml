part: etcd/ready
description: What every recovery needs before its first change. It follows etcd/look.
lock: "etcd-{{params.cluster}}"

params:
  cluster: { type: string, default: main, description: "A name for the lock, and the word that confirms" }
  patience: { type: duration, default: 2m, description: "How long a member may take to copy its data, or to start" }

defaults: { timeout: 90s }

steps:
  - id: ready
    title: Can refloat work on these members?
    require:
      - that: not empty(targets.up)
        message: no member can be reached
      - that: empty(targets.unknown)
        message: >-
          refloat leaves etcd alone on
          {{targets.unknown.map(h => concat(h.name, ": ", h.outputs.server.problem ?? "")).join("; on ")}}
      - that: empty(targets.barred)
        message: >-
          a certificate does not work on {{targets.barred.map(h => concat(h.name, ": ", h.outputs.see.live.why))
          .join("; on ")}}. Renew it, or set `etcd_ca`, `etcd_cert` and `etcd_key` in the inventory
      - that: empty(targets.locked)
        message: "authentication is on: export the password of {{params.user}} as ETCDCTL_PASSWORD"
