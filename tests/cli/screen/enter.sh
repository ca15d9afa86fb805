#!/bin/bash
# Enters a host, which is a home folder on this machine. Files in it say what is wrong with the host.
# Usage: enter.sh FOLDER COMMAND...
export HOME=$1
shift
if [ -e "$HOME/down" ]; then
    echo "Connection refused" >&2
    exit 255
fi
[ ! -e "$HOME/slow" ] || flock -s "$HOME/slow" true
[ -e "$HOME/cables" ] || exec "$@"
# its answers pass through a process that a test can end
exec "$@" > >(
    echo "$BASHPID" >>"$HOME/cables"
    exec cat
)
