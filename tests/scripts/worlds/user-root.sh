#!/bin/bash
# Consul runs as root, and there is no user `consul`
# who: installations by hand
# lab: systemd
sed -i '/^consul:/d' /etc/passwd /etc/group /etc/shadow
sed -i '/^User=/d' "$START_FILE"
chown -R root: /etc/consul.d /var/lib/consul
