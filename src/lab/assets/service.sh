#!/bin/bash
# Stops, starts or restarts a service of this host. One that crashes, or is not ready soon, is no error.
# Arguments: `stop`, `start` or `restart`, and the service.
set -eu
verb=$1 service=$2
# a kit's own script for a service that is a container or a pod
[ ! -x "/etc/lab/$service" ] || exec "/etc/lab/$service" "$verb"
if [ -d /run/systemd/system ]; then
    kept_down=/run/systemd/system/${service%.service}.service.d/refloat-keep-down.conf
    [ "$verb" != stop ] || exec systemctl stop -- "$service"
    if [ "$(systemctl show -P LoadState -- "$service")" = not-found ]; then
        echo "there is no service $service" >&2
        exit 1
    fi
    if [ -e "$kept_down" ]; then
        rm "$kept_down"
        systemctl daemon-reload
    fi
    [ "$verb" = start ] || systemctl stop -- "$service"
    # after a crash loop, systemd refuses to start it
    systemctl reset-failed -- "$service" 2>/dev/null || :
    # a unit of `Type=notify` may wait for its cluster; its start goes on without this client
    timeout 20 systemctl start -- "$service" || :
    exit
fi

folder=/etc/service/$service
if [ ! -d "$folder" ]; then
    echo "there is no service $service" >&2
    exit 1
fi

# Waits until runsv reports a state.
reports() { # SECONDS PATTERN
    local end=$((SECONDS + $1))
    # shellcheck disable=SC2053  # it is a pattern
    until [[ $(sv status "$folder") == $2 ]]; do
        ((SECONDS < end)) || return 1
        sleep 0.05
    done
}

# `sv` drops an order that seems to be carried out already, which is wrong during the pause between two starts
order() {
    printf %s "$1" >"$folder/supervise/control"
}

if ! reports 10 '@(run|down|finish):*'; then
    sv status "$folder" >&2
    exit 1
fi
if [ "$verb" != start ]; then
    order d
    # `d` again, since a run may have started it meanwhile
    reports 30 'down:*' || { order dk && reports 10 'down:*'; }
fi
if [ "$verb" != stop ]; then
    order u
    reports 3 'run:*' || :
fi
