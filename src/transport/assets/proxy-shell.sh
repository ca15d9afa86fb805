#!/bin/sh
# Stands in for the user's shell when ssh starts a proxy, as `$SHELL -c 'exec COMMAND'`. If the command is ssh, it gets
# $options before its own, which they overrule. refloat sets $options and $shell above.
# shellcheck disable=SC2154
command=${2#exec }
# a `Match exec` is run without `exec`
[ "$command" != "$2" ] || command=
program=${command%%[ 	]*}
case ${program##*/} in
    ssh | ssh.*) ;;
    *) SHELL=$shell exec "$shell" "$@" ;;
esac
arguments="${command#"$program"} "
# -q would hide why the jump host is refused. With -W there is no remote command to which it could belong.
case $arguments in
    *' -W'*' -q '* | *' -q '*'-W'*) arguments="${arguments%% -q *} ${arguments#* -q }" ;;
esac
# SHELL still names this script, for the next jump of a chain
exec "$shell" -c "exec $program $options$arguments"
