#!/bin/sh
# Runs tests in one pool: the quick ones, or the ignored ones of a profile in .config/nextest.toml.
#
# Usage: test.sh quick|PROFILE
#
# REFLOAT_BIN names the program to test, instead of the one that is built with the tests. REFLOAT_SEED (1) chooses kill points and the cases of
# property tests. TEST_THREADS is how many tests run at once.
#
# A test whose tier this machine lacks is skipped, and named at the end. REFLOAT_REQUIRE=TIER,... or =all makes it fail.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
export REFLOAT_SET="${1:?usage: test.sh quick|PROFILE}" REFLOAT_SEED="${REFLOAT_SEED:-1}" REFLOAT_SKIPS="$work/skips"
export PROPTEST_RNG_SEED="$REFLOAT_SEED"
: >"$REFLOAT_SKIPS"

sh tests/scripts/packages.sh test
cores=$(nproc) ended=0
# Most tests wait for hosts, so more of them run at once than there are cores.
threads=${TEST_THREADS:-$((cores < 6 ? cores * 3 : 16))}
if cargo nextest --version >/dev/null 2>&1; then
    if [ "$1" = quick ]; then set --; else set -- --profile "$1" --run-ignored only --test all; fi
    cargo nextest run --locked --test-threads "$threads" "$@" || ended=$?
elif [ "$1" = quick ]; then
    echo "cargo-nextest is missing, so \`cargo test\` runs the tests, which takes longer."
    cargo test --locked --no-fail-fast -- --test-threads "${TEST_THREADS:-$cores}" || ended=$?
else
    echo "The set $1 needs cargo-nextest: cargo install --locked cargo-nextest" >&2
    exit 2
fi

echo "Tests that this machine cannot run, whole or in part: $(cut -d ' ' -f 1 "$REFLOAT_SKIPS" | sort -u | wc -l)"
sort -u "$REFLOAT_SKIPS" | sed 's/^/  SKIPPED /'
[ $ended = 0 ] || echo "Tests of the set $REFLOAT_SET failed, with REFLOAT_SEED=$REFLOAT_SEED."
exit $ended
