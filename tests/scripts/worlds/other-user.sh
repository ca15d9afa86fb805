#!/bin/bash
# Consul runs as the user `svc-consul`, and there is no user `consul`
# who: companies with names of their own for services
# lab: systemd
sed -i 's/^consul:/svc-consul:/' /etc/passwd /etc/group /etc/shadow
sed -i 's/^User=.*/User=svc-consul/' "$START_FILE"
