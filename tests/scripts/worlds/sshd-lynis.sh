#!/bin/bash
# sshd has `AllowTcpForwarding no` and `MaxSessions 2`
# who: hosts that follow the suggestions of Lynis
# lab: systemd
sshd_config 'AllowTcpForwarding no' 'MaxSessions 2'
