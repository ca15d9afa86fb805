test: etcd/survey
inventory:
  "kv-[1:3]": { groups: [store], address: "10.0.0.{{n}}" }
params: { servers: store }
world:
  store: { unreachable: true }

cases:
  - name: the inventory has no group etcd
    mode: check
    expect: { outcome: ok, outputs: { silent: [ kv-1, kv-2, kv-3 ] } }
