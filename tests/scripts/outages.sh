#!/bin/sh
# `make outages`: plays outages of a system, adds their verdicts to a file, and prints its tables.
#
# SYSTEM is consul (the default), etcd, nomad, postgres, vault, patroni or stack; programs.sh gets their programs.
# DRILL=pods plays them in Kubernetes, for consul and vault.
# N is how many are generated (100), and SEED the first seed (the one after the highest in RESULTS). N=0 only prints the tables.
# FIXED plays those outages of tests/outages/fixed.tsv that match this pattern instead; `.` is all. OUTAGE names one of them.
# JOBS is how many labs at once (2), REDUCE how often a failure is replayed (0), REFLOAT_BIN a refloat that is built already.
# CAMPAIGN is the commit whose outages get a table of their own, for the README.
# RESULTS is the file (tests/outages/results.tsv). MARKDOWN is a file in which the tables are replaced.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
results=${RESULTS:-tests/outages/results.tsv}
[ -s "$results" ] || head -n 1 tests/outages/results.tsv >"$results"
system=${SYSTEM:-consul} drill=${DRILL:-outages}
name=$system
case $system in
    patroni) system=postgres drill=patroni-outages ;;
    stack) system=vault drill=stack-outages ;;
esac
[ "$drill" != pods ] || name=$system-pods
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap : INT TERM HUP
ended=0

prepare() {
    sh tests/scripts/packages.sh outages
    [ "$name" != patroni ] || sh tests/scripts/packages.sh nightly
    [ "$drill" != pods ] || sh tests/scripts/packages.sh kubernetes
    mkdir -p "${CARGO_TARGET_DIR:=target}/outages"
    target=$(realpath "$CARGO_TARGET_DIR")
    if [ -z "${REFLOAT_BIN-}" ]; then
        PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
        cargo build --release --locked --bin refloat
        REFLOAT_BIN=$target/release/refloat
    fi
    export XDG_CACHE_HOME="$target/tmp" USER="${USER:-$(id -un)}"
    commit=$(git rev-parse --short=8 HEAD)
    git diff --quiet HEAD -- src runbooks templates || commit=$commit-dirty
    details=$target/outages/$name.jsonl
}

# Adds the outages of refloat's output to the results, and all their details to a file that is not committed.
record() { # FILE...
    jq -c 'if has("outages") then .outages[] else halt_error end' "$@" | tee -a "$details" |
        jq -r --arg commit "$commit" --arg name "$name" '[
            $commit, $name, .seed // "fixed", .verdict, .full_strength, .copies_differ, (.steps | keys | join(" ")), .outage,
            if .verdict | IN("stuck", "false", "harm") then .why else "-" end
        ] | @tsv' >>"$results"
}

generated() {
    left=${N:-100}
    seed=${SEED:-$(awk -F '\t' -v name="$name" '$2 == name && $3 + 0 > max { max = $3 } END { printf "%.0f", max + 1 }' "$results")}
    while [ "$left" -gt 0 ]; do
        count=$((left < 20 ? left : 20)) code=0
        "$REFLOAT_BIN" --state "$target/outages" --output json drill "$system/$drill" \
            --random "$count" --seed "$seed" --jobs "${JOBS:-2}" --reduce "${REDUCE:-0}" >"$work/piece" || code=$?
        record "$work/piece"
        [ "$code" = 0 ] || ended=$code
        case $code in 0 | 1 | 6) ;; *) break ;; esac
        left=$((left - count)) seed=$((seed + count))
    done
}

# Fails if an outage ends otherwise than the list says, so also if one that is known to fail has been mended. It must also run
# the recoveries that the list says it reaches.
fixed() {
    awk -F '\t' -v name="$name" '$1 == name' tests/outages/fixed.tsv >"$work/all"
    if [ -n "${OUTAGE-}" ]; then set -- -Fx -- "$OUTAGE"; else set -- -E -- "$FIXED"; fi
    cut -f 3 "$work/all" | grep "$@" >"$work/chosen" || {
        echo "No fixed outage of $name matches \`${OUTAGE:-$FIXED}\`." >&2
        exit 2
    }
    # shellcheck disable=SC2016  # for the inner shell
    xargs -d '\n' -P "${JOBS:-2}" -n 1 sh -c \
        '"$0" --state "$1" --output json drill "$2" --keep --reduce 0 --outage "$4" >"$3/$$.json" || true' \
        "$REFLOAT_BIN" "$target/outages" "$system/$drill" "$work" <"$work/chosen"
    record "$work"/*.json
    cat "$work"/*.json | jq -rs --rawfile all "$work/all" --rawfile chosen "$work/chosen" '
        (map(.outages[]) | INDEX(.outage)) as $played
        | $all | split("\n")[] | split("\t") | select(.[2] | IN($chosen | split("\n")[])) as [$_, $expected, $outage, $reaches]
        | $played[$outage]
        | (.verdict // "no verdict" | select(IN($expected | split(" ")[]) | not) | "\($outage): expected \($expected), got \(.)"),
          (($reaches // "" | split(" ")) - (.steps // {} | keys) | .[] | "\($outage): it did not run \(.)")' | grep . >&2 && ended=1
    jq -r '.outages[].kept + "/state"' "$work"/*.json | xargs -d '\n' python3 tests/scripts/plain_words.py "$REFLOAT_BIN" || ended=1
    [ "${FIXED-}" != . ] || [ "$name" = patroni ] || [ "$name" = stack ] || steps
}

# Writes which changing steps the last play of each fixed outage has run.
steps() {
    list=tests/outages/steps/$name.txt
    jq -rs --rawfile all "$work/all" '
        [INDEX(.outage)[$all | split("\n")[] | split("\t")[2] // empty].steps // {} | to_entries[]] | group_by(.key)[]
        | ([.[].value | to_entries[]] | group_by(.key) | map({ step: .[0].key, ran: any(.value) })) as $steps
        | "\(.[0].key): ran \($steps | map(select(.ran)) | length) of \($steps | length)",
          ($steps[] | select(.ran | not) | "  not \(.step)")' "$details" >"$list"
    grep -v '^ ' "$list"
}

destructive() {
    grep -l '^risk: destructive' runbooks/*/*.yaml | sed 's,^runbooks/,,; s,\.yaml$,,'
}

table() { # JQ, which gets the results and prints lists of cells
    jq -rRs --arg name "$name" --arg destructive "$(destructive)" --arg campaign "${CAMPAIGN:-aa48450c}" '
        def count(condition): map(select(condition)) | length;
        def verdicts: "healthy", "announced_loss", "lost_by_faults", "handed_over", "stuck", "false", "harm", "error";
        def counts: length, (verdicts as $verdict | count(.verdict == $verdict));
        def destructive: (.system | rtrimstr("-pods") + "/") as $area
            | $destructive | split("\n")[] | select(startswith($area));
        def ran($book): .runbooks | split(" ") | index([$book]);
        def generated: map(select(.seed != "fixed"));
        def second_acts: count(.outage | test("ctrl-c|kill-refloat|lose-laptop"));
        [split("\n")[] | select(. != "") | split("\t")] | .[0] as $keys
        | .[1:] | map([$keys, .] | transpose | map({ (.[0]): .[1] }) | add) | ('"$1"') | "| \(map(tostring) | join(" | ")) |"
    ' "$results"
}

# Prints a table, and puts it into MARKDOWN.
show() { # NAME HEAD JQ
    echo
    { echo "| $2 |" && echo "| $2 |" | sed 's/[^|][^|]*/---/g' && table "$3"; } | tee "$work/table"
    [ -z "${MARKDOWN-}" ] || [ -z "$1" ] || sh tests/scripts/table.sh "$1" "$MARKDOWN" <"$work/table"
}

if [ -n "${FIXED-}${OUTAGE-}" ]; then
    prepare
    fixed
    exit "$ended"
elif [ "${N-}" != 0 ]; then
    prepare
    generated
fi

verdicts='outages | healthy | announced loss | lost by the faults | handed over | stuck | false | harm | error'
# shellcheck disable=SC2016  # for jq
{
    show '' "$name at | $verdicts" '
        generated | map(select(.system == $name)) | (map(.commit) | INDEX(.)[]) as $commit
        | [$commit, (map(select(.commit == $commit)) | counts)]'
    show campaign "system | $verdicts | with a second act" '
        generated | map(select(.commit == $campaign))
        | (group_by(.system)[] | [.[0].system, counts, second_acts]), ["all", counts, second_acts]'
    show outages "system | start | $verdicts" '
        generated | map(.start = if .outage | test("^[^:]* from ") then "one host" else "inventory" end)
        | group_by([.system, .start])[] | [.[0].system, .[0].start, counts]'
    show dangers 'system | outages, also fixed ones | with unequal copies | at full strength | outages that ran each destructive runbook' '
        group_by(.system)[] | [
            .[0].system, length, count(.copies_differ == "true"), count(.full_strength == "true"),
            ([(.[0] | destructive) as $book | "`\($book | sub(".*/"; ""))` \(count(ran($book)))"] | join(", "))
        ]'
}
printf '\nEach outage is a line in %s. Commit it.\n' "$results"
exit "$ended"
