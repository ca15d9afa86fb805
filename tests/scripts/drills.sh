#!/bin/sh
# `make drills`: every drill and variant several times, from one queue, and a table of how long the recoveries took.
# Many need the packages of `packages.sh nightly`, and the programs of programs.sh in PATH.
#
# N is how often (5), DRILLS which files or folders (all), VARIANT one variant (`main`: each file's own outage), JOBS how many
# labs at once (as many as the machine has room for), REFLOAT_BIN a refloat that is built already.
# The results stay in the folder STATE (target/drills). CONTINUE=1 goes on there with the variants that have not passed.
# MARKDOWN is a file for the table: between its lines `<!-- drills -->` and `<!-- end of drills -->`, or all of it if it has none.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
sh tests/scripts/packages.sh demo
mkdir -p "${CARGO_TARGET_DIR:=target}"
target=$(realpath "$CARGO_TARGET_DIR")
if [ -z "${REFLOAT_BIN-}" ]; then
    PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
    cargo build --release --locked --bin refloat
    REFLOAT_BIN=$target/release/refloat
fi

state=${STATE:-$target/drills}/state
[ -n "${CONTINUE-}" ] || rm -rf "$state"
# refloat takes its labs down first
trap : INT TERM HUP
export XDG_CACHE_HOME="$target/tmp" USER="${USER:-$(id -un)}" REFLOAT_BIN
ended=0
# shellcheck disable=SC2086  # one word per file
"$REFLOAT_BIN" --state "$state" drill --quiet -n "${N:-5}" ${JOBS:+--jobs "$JOBS"} ${VARIANT:+--variant "$VARIANT"} \
    ${CONTINUE:+--skip-passed} ${DRILLS:-runbooks} || ended=$?
[ "$ended" = 0 ] || echo "The runs are in \`refloat --state $state\`. To go on, repeat this command with CONTINUE=1."
[ "$ended" != 130 ] || exit "$ended"
python3 tests/scripts/plain_words.py "$REFLOAT_BIN" "$state" || ended=1
if [ -n "${MARKDOWN-}" ]; then
    "$REFLOAT_BIN" --state "$state" drill --history --format markdown | sh tests/scripts/table.sh drills "$MARKDOWN"
fi
exit "$ended"
