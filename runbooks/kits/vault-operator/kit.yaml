kit: vault-operator
description: Vault servers with refloat itself, and a key holder who types at its terminal
extends: vault

programs:
  refloat: { env: REFLOAT_BIN, help: "put refloat in PATH, or name it in REFLOAT_BIN" }
  script: { package: bsdutils }
  typed-keys: { script: typed-keys.sh }

files:
  /etc/refloat-inventory.yaml:
    content: |
      hosts:
        {{host.name}}: { via: local, address: {{host.address}}, groups: [ vault_servers ] }
