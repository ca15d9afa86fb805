#!/bin/bash
# a server that is stopped leaves the cluster: `leave_on_terminate = true`
# who: groups of machines that grow and shrink by themselves
# lab: systemd
consul_config 'leave_on_terminate = true'
sed -i 's/^KillSignal=.*/KillSignal=SIGTERM/' "$START_FILE"
