#!/bin/bash
# Runs $REFLOAT_LAB_COMMAND on this host. If the input ends first, kills it with all that it has started.
# Runs as the leader of a session. The command is no argument, so that its `pkill -f` does not match this script.
command=$REFLOAT_LAB_COMMAND
unset REFLOAT_LAB_COMMAND
{
    read -r _
    kill -KILL 0
} <&0 &
disown
PATH=/opt/lab/bin:$PATH bash -c "$command" </dev/null
status=$?
kill -KILL $!
exit "$status"
