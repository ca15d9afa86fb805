#!/bin/bash
# Starts the service $1 of this host once, right after its next stop, unless /run/lab-agent is removed first.
set -eum
service=$1 mark=/run/lab-agent
if [ -d /run/systemd/system ]; then
    systemctl cat -- "$service" >/dev/null
    is_stopped() { [[ $(systemctl is-active -- "$service") == @(inactive|failed) ]]; }
    start() { systemctl start --no-block -- "$service"; }
else
    sv status "/etc/service/$service" >&2
    is_stopped() { [[ $(sv status "/etc/service/$service") == down:* ]]; }
    start() { sv up "/etc/service/$service"; }
fi

touch $mark
{
    while [ -e $mark ] && is_stopped; do sleep 0.2; done
    while [ -e $mark ] && ! is_stopped; do sleep 0.2; done
    sleep 0.2
    rm $mark && start
} </dev/null &>/dev/null &
