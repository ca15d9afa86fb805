#!/bin/sh
# `make upgrade`: an earlier release forces a quorum of Consul in a lab, and this one carries out the duty that it leaves.
# Then this one recovers a second lab with that release's copy of the runbook.
#
# OLD is the program of that release. COPIES is a folder with its copies, and REFLOAT_BIN a refloat that is built already.
set -eu
OLD=$(realpath "${OLD:?name the program of an earlier release}")
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
[ -z "${COPIES-}" ] || COPIES=$(realpath "$COPIES")
cd "$(dirname "$0")/../.."
if [ -z "${REFLOAT_BIN-}" ]; then
    cargo build --locked
    REFLOAT_BIN=$(realpath "${CARGO_TARGET_DIR:-target}/debug/refloat")
fi
dir=$(mktemp -d)
cd "$dir"
lab() { "$REFLOAT_BIN" lab --dir "$dir/lab" "$@" </dev/null; }
trap 'lab down >/dev/null 2>&1; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM HUP

# Runs a command of a program, with these answers for the plan.
confirmed() { # WORDS PROGRAM ARGUMENT...
    words=$1 program=$2
    shift 2
    for word in $words; do set -- "$@" --confirm "$word@$plan"; done
    lab run -- "$program" --state "$state" "$@"
}

recover() { # PROGRAM RUNBOOK
    state=$(mktemp -d "$dir/state.XXXXXX")
    lab up 3
    lab ssh consul-1 consul kv put kept yes
    lab ssh consul-1 'timeout 20 sh -c "until consul kv get -stale kept; do :; done"'
    lab break power-off consul-2
    lab break power-off consul-3
    lab ssh consul-1 'timeout 60 sh -c "while consul kv get kept; do :; done" >/dev/null'
    program=$1
    set -- "$2" -i lab/inventory.yaml -p lost=consul-2,consul-3
    plan=$("$program" --state "$state" plan "$@" --output json | jq -r .plan)
    confirmed dc1 "$program" run "$@"
    lab break power-on consul-3
    confirmed 'duty yes' "$REFLOAT_BIN" duty @1 || [ $? = 6 ] # that of consul-2 stays open
    lab ssh consul-3 'sudo sh -c "ls -d /var/lib/consul/raft.fenced-* && ! test -e /var/lib/consul/raft && ! pgrep -x consul"'
    lab ssh consul-1 'consul kv get kept && consul kv put new yes'
    lab down
}

recover "$OLD" consul/quorum-loss
echo "== The duty of the earlier release is done."
[ -n "${COPIES-}" ] || "$OLD" runbooks copy consul/quorum-loss
recover "$REFLOAT_BIN" "${COPIES:-runbooks}/consul/quorum-loss.yaml"
echo "== Its copy of the runbook has recovered a lab."
