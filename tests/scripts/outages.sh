#!/bin/sh
# `make outages`: generated outages of a system, and a table of their verdicts.
#
# SYSTEM is consul (the default), etcd, nomad, postgres or vault; programs.sh gets their programs.
# DRILL=pods plays them in Kubernetes, for consul and vault.
# N is how many (100), SEED the first seed (the one after the highest in RESULTS), JOBS how many labs at once (2), REDUCE how
# often a failure is replayed (0), REFLOAT_BIN a refloat that is built already. Each piece of 20 outages is added to the file
# RESULTS, with a hash of the system's runbooks and kits. The table counts the last result of each seed with today's hash; N=0
# only prints it. MARKDOWN is a file with tables of all systems, in which the rows of this one are replaced.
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
drill=${DRILL:-outages} name=$system kits=bare
if [ "$drill" = pods ]; then
    sh tests/scripts/packages.sh kubernetes
    name=$system-pods kits='containers|kubernetes'
fi
results=${RESULTS:-$target/outages/$name.jsonl}
: >>"$results"
if [ -n "$(git status --porcelain runbooks templates)" ]; then
    echo 'The runbooks have changes. Commit them first: a table counts the outages of one commit.' >&2
    exit 2
fi
# the files that this system's outages read
runbooks=$(git ls-tree -r HEAD runbooks templates | grep -E "[[:space:]][a-z]+/(raft/|$system/|kits/($kits|$system))" |
    grep -v '\.test\.yaml$' | git hash-object --stdin | cut -c 1-8)
piece=$(mktemp)
trap 'rm -f "$piece"' EXIT
trap : INT TERM HUP

left=${N:-100} seed=${SEED:-$(jq -s 'map(.seed) | max + 1' "$results")} ended=0
while [ "$left" -gt 0 ]; do
    count=$((left < 20 ? left : 20)) code=0
    "$REFLOAT_BIN" --state "$target/outages" --output json drill "$system/$drill" \
        --random "$count" --seed "$seed" --jobs "${JOBS:-2}" --reduce "${REDUCE:-0}" >"$piece" || code=$?
    jq -c --arg id "$runbooks" 'if has("outages") then .outages[] | .runbooks = $id else halt_error end' "$piece" >>"$results"
    [ "$code" = 0 ] || ended=$code
    case $code in 0 | 1 | 6) ;; *) break ;; esac
    left=$((left - count)) seed=$((seed + count))
done

destructive=$(grep -l '^risk: destructive' "runbooks/$system"/*.yaml | sed 's,^runbooks/,,; s,\.yaml$,,')

table() { # JQ, which prints lists of cells
    jq -rs --arg system "$name" --arg id "$runbooks" --arg destructive "$destructive" '
        def count(condition): map(select(condition)) | length;
        def verdicts: "healthy", "announced_loss", "lost_by_faults", "handed_over", "stuck", "false", "harm", "error";
        def destructive: $destructive | split("\n")[];
        def ran($book): any(.commands[]; .followed.runbook == $book);
        map(select(.runbooks == $id)) | group_by(.seed) | map(last) | ('"$1"') | "| \(map(tostring) | join(" | ")) |"
    ' "$results"
}

verdicts_head='| system | runbooks | outages | healthy | announced loss | lost by the faults | handed over | stuck | false | harm | error |
|---|---|---|---|---|---|---|---|---|---|---|'
danger_head='| system | with a destructive runbook | with unequal copies | not handed over | of these, at full strength | outages that ran each destructive runbook |
|---|---|---|---|---|---|'
# shellcheck disable=SC2016  # for jq
verdicts=$(table '[$system, $id, length, (verdicts as $verdict | count(.verdict == $verdict))]')
# shellcheck disable=SC2016
danger=$(table '[
    $system, count(any(destructive as $book | ran($book); .)), count(.copies_differ),
    (map(select(.verdict != "handed_over")) | length, count(.full_strength)),
    ([destructive as $book | "`\($book | sub(".*/"; ""))` \(count(ran($book)))"] | join(", "))
]')

# Prints a table, and puts its row into MARKDOWN.
show() { # NAME HEAD ROW
    printf '\n%s\n%s\n' "$2" "$3" | tee "$piece"
    [ -n "${MARKDOWN-}" ] || return 0
    others=$([ ! -e "$MARKDOWN" ] || sed -n "/^<!-- $1 -->\$/,/^<!-- end of $1 -->\$/p" "$MARKDOWN" | sed "1,3d; \$d; /^| $name |/d")
    { sed -n 2,3p "$piece" && printf '%s\n%s\n' "$3" "$others" | sed '/^$/d' | sort; } | sh tests/scripts/table.sh "$1" "$MARKDOWN"
}

show outages "$verdicts_head" "$verdicts"
show dangers "$danger_head" "$danger"
printf '\nEach outage is a line in %s.\n' "$results"
exit "$ended"
