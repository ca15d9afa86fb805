#!/bin/bash
# Consul's data is in `/srv/consul`
# who: hosts with a disk for data
# lab: systemd
mv /var/lib/consul /srv/consul
sed -i 's,/var/lib/consul,/srv/consul,' "$START_FILE"
