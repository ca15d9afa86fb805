#!/bin/bash
ip addr add fd00:66::1/64 dev br0 nodad
sed -i 's/^Host consul-\([0-9]\) .*/Host consul-\1 fd00:66::1\1\n  HostKeyAlias consul-\1/; s/HostName 10\.66\.0\.\([0-9]*\)$/HostName fd00:66::\1/' ssh_config
sed -i 's/address: 10\.66\.0\.\([0-9]*\)$/address: "fd00:66::\1"/' inventory.yaml
