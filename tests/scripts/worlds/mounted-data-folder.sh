#!/bin/bash
# the folder of Consul's data is a mount point, which cannot be renamed
# who: virtual machines with a volume for the data
# lab: systemd
mount -t tmpfs -o size=256m,mode=750 volume /var/lib/consul
chown consul: /var/lib/consul
