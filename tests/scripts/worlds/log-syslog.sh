#!/bin/bash
# Consul writes its log to syslog, and nothing to its standard output
# who: fleets with a central syslog
# lab: systemd
consul_config 'enable_syslog = true'
sed -i 's/^User=.*/&\nStandardOutput=null/' "$START_FILE"
