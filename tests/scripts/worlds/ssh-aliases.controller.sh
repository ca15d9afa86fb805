#!/bin/bash
sed -i 's/^Host consul-\([0-9]\) .*/Host server-\1/' ssh_config
sed -i 's/address: 10\.66\.0\.1\([0-9]\)$/address: server-\1/' inventory.yaml
