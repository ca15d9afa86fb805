#!/bin/sh
# Runs a set of tests/sets.txt in one pool: by cargo-nextest, or by `cargo test` where that is missing.
#
# Usage: test.sh SET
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
export REFLOAT_SET="${1:?usage: test.sh SET}" REFLOAT_SEED="${REFLOAT_SEED:-1}" REFLOAT_SKIPS="$work/skips"
export PROPTEST_RNG_SEED="$REFLOAT_SEED"
: >"$REFLOAT_SKIPS"

sh tests/scripts/packages.sh test
cargo test --locked --quiet --tests -- --list >"$work/all"
awk -v wanted="$1" '
    function refuse(why) { print "tests/sets.txt: " why >"/dev/stderr"; refused = 1; exit 2 }
    NR == FNR {
        sub(/\r$/, "")
        if (NF == 0 || $1 ~ /#/) next
        if (NF != 2) refuse("line " NR " must have a set and a pattern")
        set[++lines] = $1
        pattern[lines] = $2
        next
    }
    sub(/: test$/, "") {
        for (line = 1; line <= lines && $0 !~ "^(" pattern[line] ")"; line++);
        used[line] = 1
        if ((line <= lines ? set[line] : "quick") == wanted) print
    }
    END { for (line = 1; line <= lines && !refused; line++) if (!used[line]) refuse("no test is left for " pattern[line]) }
' tests/sets.txt "$work/all" >"$work/chosen"
[ -s "$work/chosen" ] || {
    echo "tests/sets.txt has no set $1" >&2
    exit 2
}

cores=$(nproc) ended=0
# shellcheck disable=SC2046  # one word for each test
set -- --include-ignored --exact $(cat "$work/chosen")
if cargo nextest --version >/dev/null 2>&1; then
    # Most tests wait for hosts, so more of them run at once than there are cores.
    cargo nextest run --locked --test-threads "${TEST_THREADS:-$((cores < 6 ? cores * 3 : 16))}" -- "$@" || ended=$?
else
    echo "cargo-nextest is missing, so \`cargo test\` runs the tests, which takes longer."
    cargo test --locked --tests --no-fail-fast -- --test-threads "${TEST_THREADS:-$cores}" "$@" || ended=$?
fi

echo "Tests that this machine cannot run, whole or in part: $(cut -d ' ' -f 1 "$REFLOAT_SKIPS" | sort -u | wc -l)"
sort -u "$REFLOAT_SKIPS" | sed 's/^/  SKIPPED /'
[ $ended = 0 ] || echo "Tests of the set $REFLOAT_SET failed, with REFLOAT_SEED=$REFLOAT_SEED."
exit $ended
