# with: plan ping.yaml -i FILE
all:
  hosts:
    win: { ansible_connection: winrm }
  var: { größe: 1 }
# wrong: inventory-unsupported 4:32
# wrong: inventory-ignored 5:3
