#!/bin/sh
# `make outages`: generated outages of a system, and a table of their verdicts.
#
# SYSTEM is consul (the default), etcd, nomad, postgres or vault; programs.sh gets their programs.
# N is how many (300), SEED the first seed (the one after the highest in RESULTS), JOBS how many labs at once (2), REDUCE how
# often a failure is replayed (0), REFLOAT_BIN a refloat that is built already. Each piece of 20 outages is added to the file
# RESULTS, and the table counts the last result of each seed there; N=0 only prints it. MARKDOWN is a file with a table of
# all systems, in which the row of this one is replaced.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
sh tests/scripts/packages.sh outages
mkdir -p "${CARGO_TARGET_DIR:=target}/outages"
target=$(realpath "$CARGO_TARGET_DIR")
if [ -z "${REFLOAT_BIN-}" ]; then
    PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
    cargo build --release --locked --bin refloat
    REFLOAT_BIN=$target/release/refloat
fi
export XDG_CACHE_HOME="$target/tmp" USER="${USER:-$(id -un)}"
system=${SYSTEM:-consul}
results=${RESULTS:-$target/outages/$system.jsonl}
: >>"$results"
piece=$(mktemp)
trap 'rm -f "$piece"' EXIT
trap : INT TERM HUP

left=${N:-300} seed=${SEED:-$(jq -s 'map(.seed) | max + 1' "$results")} ended=0
while [ "$left" -gt 0 ]; do
    count=$((left < 20 ? left : 20)) code=0
    "$REFLOAT_BIN" --state "$target/outages" --output json drill "$system/outages" \
        --random "$count" --seed "$seed" --jobs "${JOBS:-2}" --reduce "${REDUCE:-0}" >"$piece" || code=$?
    jq -c 'if has("outages") then .outages[] else halt_error end' "$piece" >>"$results"
    [ "$code" = 0 ] || ended=$code
    case $code in 0 | 1 | 6) ;; *) break ;; esac
    left=$((left - count)) seed=$((seed + count))
done

jq -rs '
    def row(name): "| \(name) | \(length) | \(map(select(.recoverable)) | length) | \(map(select(.full_strength)) | length) |";
    group_by(.seed) | map(last) |
    "| verdict | outages | recoverable | at full strength in the end |", "|---|---|---|---|",
    (("healthy", "announced_loss", "handed_over", "stuck", "false", "harm", "error") as $verdict |
        map(select(.verdict == $verdict)) | row($verdict | sub("_"; " "))),
    row("all")
' "$results" >"$piece"
cat "$piece"
echo "Each outage is a line in $results."

row() {
    jq -rs --arg system "$system" '
        def count(condition): map(select(condition)) | length;
        group_by(.seed) | map(last) | [
            $system, length,
            (("healthy", "announced_loss", "handed_over", "stuck", "false", "harm", "error") as $verdict | count(.verdict == $verdict)),
            count(.full_strength), count(.recoverable),
            count(.recoverable and (.verdict == "healthy" or .verdict == "announced_loss")),
            count(.recoverable and .verdict == "handed_over")
        ] | "| \(map(tostring) | join(" | ")) |"
    ' "$results"
}

other_rows() {
    [ ! -e "$MARKDOWN" ] || sed -n '/^<!-- outages -->$/,/^<!-- end of outages -->$/p' "$MARKDOWN" | sed "1,3d; \$d; /^| $system |/d"
}

if [ -n "${MARKDOWN-}" ]; then
    {
        printf '| system | outages | healthy | announced loss | handed over | stuck | false | harm | error '
        echo '| at full strength in the end | recoverable | of these, by commands alone | of these, after a repair |'
        echo '|---|---|---|---|---|---|---|---|---|---|---|---|---|'
        { row && other_rows; } | sort
    } | sh tests/scripts/table.sh outages "$MARKDOWN"
fi
exit "$ended"
