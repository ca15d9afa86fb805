#!/bin/bash
# Consul writes its log to a file, and nothing to the journal
# who: fleets whose log shipper reads files
# lab: systemd
install -d -o consul /var/log/consul
consul_config 'log_file = "/var/log/consul/"'
sed -i 's/^User=.*/&\nStandardOutput=null/' "$START_FILE"
