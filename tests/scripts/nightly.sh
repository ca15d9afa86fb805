#!/bin/bash
# `make nightly`: all tests that the gate leaves out, in pieces of at most 20 minutes on two cores. Needs root.
#
# Usage: nightly.sh [PIECE...] | --list
#
# A name also stands for the pieces that begin with it and a dash: `worlds` is worlds-1, worlds-2 and so on. The seed is the
# date, or REFLOAT_SEED. REFLOAT_BIN names an optimized refloat that is built already.
# Each piece adds a line to tests/nightly.tsv, and keeps its output in target/nightly.
# shellcheck disable=SC2317  # the table of pieces calls the functions
set -euo pipefail
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
target=${CARGO_TARGET_DIR:-target}

pieces() {
    cat <<'END'
properties          tests quick
browser             tests browser
hosts               tests hosts
labs                tests labs
recoveries          tests recoveries
takeovers           tests takeovers
sittings            tests sittings
load                tests load
mutants             tests mutants
drifts-consul       tests drifts-consul
drifts-others       tests drifts-others
first-check         tests first-check
needs               tests needs
false-alarms        python3 -B tests/scripts/false_alarms.py
pager               cargo build --locked && python3 -B tests/scripts/pager.py "${CARGO_TARGET_DIR:-target}/debug/refloat"
drills-consul-1     drills consul 1 4
drills-consul-2     drills consul 2 4
drills-consul-3     drills consul 3 4
drills-consul-4     drills consul 4 4
drills-etcd         drills etcd 1 1
drills-examples     drills examples 1 1
drills-nomad        drills nomad 1 1
drills-postgres     drills postgres 1 1
drills-vault        drills vault 1 1
worlds-1            worlds 1 3
worlds-2            worlds 2 3
worlds-3            worlds 3 3
outages-consul      outages consul 14
outages-etcd        outages etcd 14
outages-nomad       outages nomad 14
outages-postgres    outages postgres 14
outages-vault       outages vault 14
outages-patroni     outages patroni 15
outages-stack       outages stack 10
outages-fixed-consul   SYSTEM=consul FIXED=. JOBS=3 sh tests/scripts/outages.sh
outages-fixed-etcd     SYSTEM=etcd FIXED=. JOBS=3 sh tests/scripts/outages.sh
outages-fixed-nomad    SYSTEM=nomad FIXED=. JOBS=3 sh tests/scripts/outages.sh
outages-fixed-postgres SYSTEM=postgres FIXED=. JOBS=3 sh tests/scripts/outages.sh
outages-fixed-vault    SYSTEM=vault FIXED=. JOBS=3 sh tests/scripts/outages.sh
outages-fixed-patroni  SYSTEM=patroni FIXED=. sh tests/scripts/outages.sh
outages-red-1       planted 1 3
outages-red-2       planted 2 3
outages-red-3       planted 3 3
pods-tests          tests pods-tests
pods-drills         N=1 DRILLS=$(git ls-files 'runbooks/*.drill.yaml' | grep -E "$in_pods") sh tests/scripts/drills.sh
pods-consul-1       bash tests/scripts/pods.sh nodes_off bad_setting only_copy_crashes scaled_down
pods-consul-2       bash tests/scripts/pods.sh cordoned all_made_anew rollout restored secure
pods-consul-3       bash tests/scripts/pods.sh claims_replaced node_deleted reinstalled out_of_memory shell_only
pods-containers-1   containers 1 2
pods-containers-2   containers 2 2
pods-outages-consul outages consul 3 pods
pods-outages-vault  outages vault 3 pods
kills-random        REFLOAT_SEED=${REFLOAT_SEED}0000 REFLOAT_POINTS=${REFLOAT_POINTS:-4000} tests kills-random
kills-consul        REFLOAT_POINTS=${REFLOAT_POINTS:-60} tests kills-consul
kills-report        tests kills-report
kills-resume        tests kills-resume
kills-other         tests kills-other
kills-servers       tests kills-servers
installs-packages   sh tests/scripts/install.sh
installs-tutorials  tests installs
installs-rebuilds   sh tests/scripts/rebuilds.sh
reworded            sh tests/scripts/reworded.sh
model-small         PIECES='1:1:1 2:2:2 3:3:0' sh tests/scripts/quorums.sh
model-three         PIECES=3:2:2 sh tests/scripts/quorums.sh
model-red           sh tests/scripts/quorums.sh red
END
}

# Installs the programs that a piece needs and Debian 12 lacks, and sets their variables.
programs() { # PIECE
    case $1 in
        hosts) set -- openssh uutils sudo-rs-0.2.8 sudo-rs-0.2.15 ;;
        pods-*) set -- kubernetes etcd-3.5 vault-2.0 ;;
        first-check) set -- etcd-3.5 nomad vault-2.0 postgresql-18 ;;
        sittings | needs | drifts-others | false-alarms) set -- etcd-3.5 nomad vault-2.0 ;;
        *-etcd | outages-red-*) set -- etcd-3.5 ;;
        *-nomad | labs) set -- nomad ;;
        *-postgres) set -- postgresql-18 ;;
        *-vault | *-stack) set -- vault-2.0 nomad ;;
        *) return 0 ;;
    esac
    variables=$(sh tests/scripts/programs.sh "$@")
    eval "$variables"
}

# These drills need Kubernetes or podman.
in_pods='pods|podman|kubeadm'

part() { # I N: every Nth line, from the Ith on
    awk -v i="$1" -v n="$2" '(NR - i) % n == 0'
}

tests() { # SET
    sh tests/scripts/test.sh "$1"
}

drills() { # SYSTEM I N
    N=1 JOBS=3 DRILLS=$(git ls-files "runbooks/$1/*.drill.yaml" | grep -vE "$in_pods|own-backup" | part "$2" "$3") sh tests/scripts/drills.sh
}

worlds() { # I N
    ONLY=$(basename -s .sh tests/scripts/worlds/*.sh | grep -v '\.controller$' | part "$1" "$2" | paste -sd ,) \
        MARKDOWN=docs/results.md sh tests/scripts/worlds.sh
}

# A stuck outage is counted, and fails no piece: some always need a person.
outages() { # SYSTEM COUNT [pods]
    SYSTEM=$1 N=$2 DRILL=${3:-outages} SEED=${REFLOAT_SEED}00 sh tests/scripts/outages.sh || [ $? = 1 ]
    tail -n "$2" tests/outages/results.tsv | awk -F '\t' '$4 ~ /harm|false|error/ { exit 1 }'
}

planted() { # I N
    ONLY=$(sed -n 's/^goes_red \([a-z_]*\) .*/\1/p' tests/scripts/outages-red.sh | part "$1" "$2" | xargs) sh tests/scripts/outages-red.sh
}

containers() { # I N
    ONLY=$(sed -n 's/^recovers \([a-z_]*\) .*/\1/p' tests/scripts/containers.sh | part "$1" "$2" | xargs) sh tests/scripts/containers.sh
}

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
unset ONLY BOOKS DRILL LAB MARKDOWN VARIANT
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
    printf '%s\t%s\t%s\t%d\t%s\n' "$commit" "$REFLOAT_SEED" "$piece" $seconds $result >>tests/nightly.tsv
    [ $seconds -le 1200 ] || result="$result, but over 20 minutes: split it"
    summary+=$(printf '\n%-20s %5d s  %s' "$piece" $seconds "$result")
done
printf '\nSeed %s:%s\n' "$REFLOAT_SEED" "$summary"
[ $ended = 0 ] || echo "The output is in $target/nightly. To repeat a piece: make nightly ONLY=PIECE REFLOAT_SEED=$REFLOAT_SEED"
exit $ended
