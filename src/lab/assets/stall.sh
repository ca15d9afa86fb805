#!/bin/bash
# Stalls the processes with a name on this host, or lets them go on.
# Arguments: `pause`, `hang-disk` or `resume`, and the name. Prints `none` if none runs.
set -eu
pids=$(pgrep -x "$2") || {
    echo none
    exit
}

tracer() { # PID
    awk '$1 == "TracerPid:" { print $2 }' "/proc/$1/status" 2>/dev/null || :
}

for pid in $pids; do
    case $1 in
        pause) kill -STOP "$pid" 2>/dev/null || : ;;
        resume)
            by=$(tracer "$pid")
            [ "${by:-0}" = 0 ] || kill -KILL "$by" 2>/dev/null || :
            kill -CONT "$pid" 2>/dev/null || :
            ;;
        hang-disk)
            [ "$(tracer "$pid")" = 0 ] || continue
            setsid strace -f -qq -o /dev/null -p "$pid" -e trace=fsync,fdatasync \
                -e inject=fsync,fdatasync:delay_enter=3600s >/dev/null 2>/run/hang-disk.log &
            while [ "$(tracer "$pid")" = 0 ]; do
                if ! kill -0 $! 2>/dev/null; then
                    cat /run/hang-disk.log >&2
                    exit 1
                fi
                sleep 0.02
            done
            ;;
    esac
done
