#!/bin/sh
# Runs tests in one pool: by cargo-nextest, or by `cargo test` where that is missing.
#
# Usage: test.sh quick|slow|all
#
#   quick   unit tests, tests/language, tests/project, the model of quorums and the demo
#   slow    all others: real hosts, kills, drills, worlds, packages
#
# `slow` and `all` test the release build, which is several times faster, or the program that REFLOAT_BIN names.
#
# A test whose tier this machine lacks is skipped, and named at the end. REFLOAT_REQUIRE=TIER,... or =all makes it fail.
set -eu
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
quick='language:: project:: e2e::scripts::demo_recovers'
case ${1-} in
    quick) sh tests/scripts/packages.sh test ;;
    slow | all) sh tests/scripts/packages.sh test-all ;;
    *)
        echo "usage: test.sh quick|slow|all" >&2
        exit 2
        ;;
esac

# The committed product chooses the seed, so no rebase and no change to the manual or the tests gets past a test that fails.
: "${REFLOAT_SEED:=$(git ls-tree HEAD runbooks src templates 2>/dev/null | cksum | cut -d ' ' -f 1)}"
REFLOAT_SKIPS=$(mktemp)
trap 'rm -f "$REFLOAT_SKIPS"' EXIT
trap 'exit 130' INT TERM HUP
export REFLOAT_SEED REFLOAT_SKIPS PROPTEST_RNG_SEED="$REFLOAT_SEED"

cargo test --locked --no-run
if [ -n "${REFLOAT_BIN-}" ]; then
    REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
elif [ "$1" != quick ]; then
    if [ "$(id -u)" = 0 ]; then
        STAGE=build sh tests/scripts/install.sh
        export REFLOAT_PACKAGES=built
    fi
    cargo build --release --locked
    REFLOAT_BIN=$(realpath "${CARGO_TARGET_DIR:-target}/release/refloat")
    export REFLOAT_BIN
fi

# Most tests wait for hosts, so more of them run at once than there are cores.
cores=$(nproc)
threads=${TEST_THREADS:-$((cores < 6 ? cores * 3 : 16))}

by_nextest() {
    is_quick="kind(lib) | test(/^($(echo "$quick" | tr ' ' '|'))/)"
    case $1 in quick) filter=$is_quick ;; slow) filter="not ($is_quick)" ;; all) filter='all()' ;; esac
    cargo nextest run --locked --test-threads "$threads" --filterset "$filter"
}

by_cargo() {
    echo "cargo-nextest is missing, so \`cargo test\` runs the tests, which takes longer."
    case $1 in quick) keep='grep' ;; slow) keep='grep -v' ;; all) keep='grep -e .' ;; esac
    names=$(cargo test --locked --quiet --test all -- --list | sed -n 's/: test$//p' | $keep -e "^\($(echo "$quick" | sed 's/ /\\|/g')\)")
    code=0
    [ "$1" = slow ] || cargo test --locked --lib || code=$?
    # shellcheck disable=SC2086  # one word for each test
    cargo test --locked --test all -- --test-threads "$cores" --exact $names || code=$?
    return $code
}

ended=0
echo "REFLOAT_SEED=$REFLOAT_SEED chooses drills, worlds, kill points and the cases of property tests."
if cargo nextest --version >/dev/null 2>&1; then by_nextest "$1" || ended=$?; else by_cargo "$1" || ended=$?; fi
[ "$1" = slow ] || cargo test --locked --quiet --doc || ended=$?
[ "$1" = slow ] || sh tests/scripts/quorums.sh small || ended=$?

echo "Tests that this machine cannot run, whole or in part: $(cut -d ' ' -f 1 "$REFLOAT_SKIPS" | sort -u | wc -l)"
sort -u "$REFLOAT_SKIPS" | sed 's/^/  SKIPPED /'
[ $ended = 0 ] || echo "Tests failed. To run the same ones again, set REFLOAT_SEED=$REFLOAT_SEED"
exit $ended
