#!/bin/bash
# sshd has `MaxSessions 2`
# who: hosts that follow Lynis, and need forwarding
# lab: systemd
sshd_config 'MaxSessions 2'
