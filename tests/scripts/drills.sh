#!/bin/sh
# `make drills`: every drill and variant several times in a row, and a table of how long the recoveries took. Those of
# etcd, Nomad and Vault need the programs of programs.sh, and those of PostgreSQL its package.
#
# N is how often (5), DRILLS which files (all), VARIANT one variant (`main`: each file's own outage), JOBS how many files at
# the same time (1), REFLOAT_BIN a refloat that is built already. MARKDOWN is a file for the table: between its lines
# `<!-- drills -->` and `<!-- end of drills -->`, or all of it if it has none.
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

# what was drilled before, elsewhere, is not counted here
state=$(mktemp -d "${TMPDIR:-/tmp}/refloat-drills.XXXXXX")
trap 'rm -rf "$state"' EXIT
trap : INT TERM HUP
export XDG_CACHE_HOME="$target/tmp" USER="${USER:-$(id -un)}" REFLOAT_BIN
ended=0
# shellcheck disable=SC2086  # one word per file
printf '%s\n' ${DRILLS:-$(git ls-files 'runbooks/*.drill.yaml' ':!*/own-backup.*')} |
    xargs -P "${JOBS:-1}" -n 1 "$REFLOAT_BIN" --state "$state" drill --quiet -n "${N:-5}" ${VARIANT:+--variant "$VARIANT"} ||
    ended=$?
python3 tests/scripts/plain_words.py "$REFLOAT_BIN" "$state" || ended=1
"$REFLOAT_BIN" --state "$state" drill --history
if [ -n "${MARKDOWN-}" ]; then
    "$REFLOAT_BIN" --state "$state" drill --history --format markdown | sh tests/scripts/table.sh drills "$MARKDOWN"
fi
exit "$ended"
