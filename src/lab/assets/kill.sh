#!/bin/bash
# Kills all processes with a name on this host, and waits until they have ended.
# Arguments: the name; `keep` to keep their service manager from restarting them. Prints `none` if none runs.
set -eu
name=$1
pids=$(pgrep -x "$name") || {
    echo none
    exit
}

# Prints the service that a process belongs to; nothing if it belongs to none.
service_of() { # PID
    if [ -d /run/systemd/system ]; then
        # systemd names the cgroup after the unit
        grep -o '[^/]*\.service' "/proc/$1/cgroup" | tail -n 1
        return
    fi
    # the nearest `runsv SERVICE` above it: a run script may start it as a child
    local pid=$1 words
    while [ "$pid" -gt 1 ]; do
        mapfile -d '' -t words <"/proc/$pid/cmdline"
        if [ "${words[0]:-}" = runsv ]; then
            echo "${words[1]}"
            return
        fi
        pid=$(awk '$1 == "PPid:" { print $2 }' "/proc/$pid/status")
    done
}

# Waits until runsv reports a state of the service.
until_runsv_says() { # SERVICE PATTERN
    for _ in $(seq 1000); do
        status=$(sv status "$1") || true
        # shellcheck disable=SC2053  # it is a pattern
        [[ $status != $2 ]] || return 0
        sleep 0.02
    done
    echo "runsv does not keep it down: $status" >&2
    exit 1
}

# Waits up to 20 seconds while systemd starts or stops a unit. A new start would join the old one, and fail with it.
until_settled() { # UNIT
    local end=$((SECONDS + 20))
    while [[ $(systemctl show -P ActiveState -- "$1") == *activating && $SECONDS -lt $end ]]; do sleep 0.05; done
}

# Keeps the service managers from restarting these services.
keep_down() { # SERVICE...
    for service in "$@"; do
        if [ -d /run/systemd/system ]; then
            mkdir -p "/run/systemd/system/$service.d"
            printf '[Service]\nRestart=no\n' >"/run/systemd/system/$service.d/refloat-keep-down.conf"
            systemctl daemon-reload
        else
            sv once "$service" >/dev/null
            # runsv must have read this order before the kill, or it restarts the process
            until_runsv_says "$service" '@(*want down*|down:*)'
        fi
    done
}

# A run may start the server at this moment, or a client of the same name, so `keep` kills up to five times.
for round in 1 2 3 4 5; do
    services=
    if [ "${2:-}" = keep ]; then
        services=$(for pid in $pids; do service_of "$pid"; done | sort -u)
        # a client of that name may run in a login
        [ "$name" = sshd ] || services=$(grep -vxE 'sshd?(\.service)?' <<<"$services") || :
        # a process that crashes at its start may be gone by now
        if [ -z "$services" ] && ! ps -p "${pids//$'\n'/,}" >/dev/null; then
            [ "$round" != 1 ] || echo none
            exit
        fi
    fi
    # shellcheck disable=SC2086  # one word for each service
    keep_down $services
    # A server may have a process for each client. Halted, it starts no further one, and none sees the others end.
    pkill -STOP -x "$name" || :
    pids=$(pgrep -x "$name") || :
    pkill -KILL -x "$name" || :
    for pid in $pids; do
        timeout 20 tail -s 0.02 --pid="$pid" -f /dev/null
    done
    for service in $services; do
        # the service manager notices the end a moment later
        if [ -d /run/systemd/system ]; then until_settled "$service"; else until_runsv_says "$service" 'down:*'; fi
    done
    [ "${2:-}" = keep ] && pids=$(pgrep -x "$name") || exit 0
done
echo "$name was started again, so it is not kept down" >&2
exit 1
