#!/bin/bash
# Runs $REFLOAT_LAB_COMMAND. If the input ends first, kills it with all that it has started.
# Runs as the leader of a session. The command is no argument: it may hold a secret, and its `pkill -f` must not match
# this script.
{
    read -r _
    kill -KILL 0
} <&0 &
disown
# shellcheck disable=SC2016  # for the inner bash
bash -c 'eval "unset REFLOAT_LAB_COMMAND; $REFLOAT_LAB_COMMAND"' </dev/null
status=$?
kill -KILL $!
exit "$status"
