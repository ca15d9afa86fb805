#!/bin/bash
# `make nightly`: the regression tests that the gate leaves out, in pieces of about 20 minutes on two cores. Needs root.
#
# Usage: nightly.sh [PIECE...] | --list
#
# A name also stands for the pieces that begin with it and a dash: `worlds` is worlds-1, worlds-2 and so on. The seed is the
# date, or REFLOAT_SEED. REFLOAT_BIN names an optimized refloat that is built already.
# Each piece replaces its line in tests/nightly.tsv, and keeps its output in target/nightly.
# With CONTINUE=1, a piece of drills runs only the variants that did not pass in its last run.
# shellcheck disable=SC2317  # the table of pieces calls the functions
set -euo pipefail
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
target=${CARGO_TARGET_DIR:-target}

pieces() {
    cat <<'END'
browser             tests browser
hosts               tests hosts
labs                tests labs
load                tests load
recoveries          tests recoveries
sittings            tests sittings
drifts-consul       tests drifts-consul
drifts-others       tests drifts-others
first-check         tests first-check
needs               tests needs
false-alarms        python3 -B tests/scripts/false_alarms.py --systems consul etcd nomad postgres vault
false-alarms-setups python3 -B tests/scripts/false_alarms.py --systems {consul,etcd,nomad,postgres}-secure consul-datacenters patroni vault-no-token
faults-consul       python3 -B tests/scripts/unknown_faults.py --systems consul
faults-etcd         python3 -B tests/scripts/unknown_faults.py --systems etcd
faults-nomad        python3 -B tests/scripts/unknown_faults.py --systems nomad
faults-postgres     python3 -B tests/scripts/unknown_faults.py --systems postgres
faults-vault        python3 -B tests/scripts/unknown_faults.py --systems vault
pager               python3 -B tests/scripts/pager.py "$REFLOAT_BIN"
drills-all          drills
drills-patroni-4    PATH=$PATRONI_4:$PATH DRILLS=$(git ls-files 'runbooks/postgres/*/patroni-*.drill.yaml') drills
examples            tests examples
worlds-1            worlds 1 3
worlds-2            worlds 2 3
worlds-3            worlds 3 3
regressions-consul  regressions consul
regressions-etcd    regressions etcd
regressions-nomad   regressions nomad
regressions-postgres regressions postgres patroni
regressions-vault   regressions vault
judge-1             planted 1 3
judge-2             planted 2 3
judge-3             planted 3 3
pods-tests          tests pods-tests
pods-consul-1       bash tests/scripts/pods.sh nodes_off bad_setting only_copy_crashes scaled_down
pods-consul-2       bash tests/scripts/pods.sh cordoned all_made_anew rollout restored secure
pods-consul-3       bash tests/scripts/pods.sh claims_replaced node_deleted reinstalled out_of_memory shell_only
pods-containers-1   containers 1 2
pods-containers-2   containers 2 2
kills-points        export REFLOAT_POINTS=${REFLOAT_POINTS:-60}; tests kills-report; tests kills-consul
kills-resume        tests kills-resume
kills-servers       tests kills-servers
installs-packages   sh tests/scripts/install.sh; sh tests/scripts/rebuilds.sh
installs-tutorials  tests installs
reworded            sh tests/scripts/reworded.sh
model               PIECES='1:1:1 2:2:2 3:3:0' sh tests/scripts/quorums.sh; sh tests/scripts/quorums.sh red
END
}

# Installs the programs that a piece needs and Debian 12 lacks, and sets their variables.
programs() { # PIECE
    case $1 in
        hosts) set -- openssh uutils sudo-rs-0.2.8 sudo-rs-0.2.15 ;;
        pods-*) set -- kubernetes etcd-3.5 vault-2.0 ;;
        browser) set -- kubernetes etcd-3.5 ;;
        drills-all) set -- kubernetes etcd-3.5 nomad vault-2.0 postgresql-18 terraform ;;
        examples) set -- kubernetes etcd-3.5 terraform ;;
        drills-patroni-4) set -- patroni-4.1 etcd-3.5 ;;
        first-check) set -- etcd-3.5 nomad vault-2.0 postgresql-18 ;;
        recoveries | sittings | needs | drifts-others | false-alarms*) set -- etcd-3.5 nomad vault-2.0 ;;
        *-etcd | judge-*) set -- etcd-3.5 ;;
        *-nomad | labs) set -- nomad ;;
        *-postgres) set -- postgresql-18 etcd-3.5 ;;
        *-vault) set -- vault-2.0 nomad ;;
        *) return 0 ;;
    esac
    variables=$(sh tests/scripts/programs.sh "$@")
    eval "$variables"
}

part() { # I N: every Nth line, from the Ith on
    awk -v i="$1" -v n="$2" '(NR - i) % n == 0'
}

tests() { # SET
    sh tests/scripts/test.sh "$1"
}

drills() {
    N=1 STATE=$target/nightly/$piece sh tests/scripts/drills.sh
}

worlds() { # I N
    ONLY=$(basename -s .sh tests/scripts/worlds/*.sh | grep -v '\.controller$' | part "$1" "$2" | paste -sd ,) \
        MARKDOWN=docs/results.md sh tests/scripts/worlds.sh
}

regressions() { # SYSTEM...
    for system; do SYSTEM=$system FIXED=. JOBS=3 sh tests/scripts/outages.sh; done
}

planted() { # I N
    ONLY=$(sed -n 's/^goes_red \([a-z_]*\) .*/\1/p' tests/scripts/outages-red.sh | part "$1" "$2" | xargs) sh tests/scripts/outages-red.sh
}

containers() { # I N
    ONLY=$(sed -n 's/^recovers \([a-z_]*\) .*/\1/p' tests/scripts/containers.sh | part "$1" "$2" | xargs) sh tests/scripts/containers.sh
}

# Replaces the result of a piece. Several may run at once.
record() ( # PIECE LINE
    flock 9
    rows=$({ awk -F '\t' -v piece="$1" 'NR > 1 && $3 != piece' tests/nightly.tsv && echo "$2"; } | LC_ALL=C sort -k 3,3)
    header=$(head -n 1 tests/nightly.tsv)
    printf '%s\n' "$header" "$rows" >tests/nightly.tsv
) 9>"$target/nightly/lock"

names=$(pieces | cut -d ' ' -f 1)
if [ "${1-}" = --list ]; then
    echo "$names"
    exit
fi
chosen=$(for name in "${@:-.*}"; do
    grep -E "^$name(-|$)" <<<"$names" || {
        echo "There is no piece \`$name\`. The pieces are: $(xargs <<<"$names")" >&2
        exit 2
    }
done)
[ "$(id -u)" = 0 ] || {
    echo 'The nightly tests need root: their labs have users, systemd and containers of their own.' >&2
    exit 1
}

# make hands these on, and the scripts would do less or something else
unset ONLY BOOKS DRILL DRILLS LAB MARKDOWN VARIANT
export REFLOAT_SEED=${REFLOAT_SEED:-$(date -u +%Y%m%d)} REFLOAT_REQUIRE=${REFLOAT_REQUIRE-all}
sh tests/scripts/packages.sh nightly
if [ -z "${REFLOAT_BIN-}" ]; then
    cargo build --release --locked
    REFLOAT_BIN=$(realpath "$target/release/refloat")
fi
export REFLOAT_BIN
mkdir -p "$target/nightly"
commit=$(git rev-parse --short=8 HEAD)
git diff --quiet HEAD -- . ':!tests/nightly.tsv' ':!tests/outages' ':!*.md' || commit=$commit-dirty

trap 'exit 130' INT TERM HUP
set +e
ended=0 summary=
for piece in $chosen; do
    printf '\n== %s\n' "$piece"
    began=$SECONDS result=ok
    (
        set -e
        programs "$piece"
        eval "$(pieces | sed -n "s/^$piece  *//p")"
    ) 2>&1 </dev/null | tee "$target/nightly/$piece.log"
    [ "${PIPESTATUS[0]}" = 0 ] || result=FAILED ended=1
    seconds=$((SECONDS - began))
    record "$piece" "$(printf '%s\t%s\t%s\t%d\t%s' "$commit" "$REFLOAT_SEED" "$piece" $seconds $result)"
    # the drills are one queue, which can be continued
    [ $seconds -le 1200 ] || [ "$piece" = drills-all ] || result="$result, but over 20 minutes: split it"
    summary+=$(printf '\n%-20s %5d s  %s' "$piece" $seconds "$result")
done
printf '\nSeed %s:%s\n' "$REFLOAT_SEED" "$summary"
[ $ended = 0 ] || echo "The output is in $target/nightly. To repeat a piece: make nightly ONLY=PIECE REFLOAT_SEED=$REFLOAT_SEED"
exit $ended
