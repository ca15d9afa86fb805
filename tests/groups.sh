#!/bin/sh
# Groups of tests, one after the other, with the time of each.
#
# Usage: groups.sh quick|rest
#
#   quick   what `make test` runs: build, lint, unit tests, the language, one real recovery
#   rest    what `make test-all` adds: real hosts, kills, drills, all other tests
#
# A failed group does not stop the next one, unless the build failed. A tier that this machine lacks (namespaces, sshd,
# consul) is skipped with a message; REFLOAT_REQUIRE (a comma-separated list) makes that a failure.
set -eu
which=$1
cd "$(dirname "$0")/.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
times=''
failed=''
started=$(date +%s)
# What the tests of one core do at the same time where they work, and where they wait for elections, timeouts and restarts.
cores=$(nproc)
[ "$cores" -le 4 ] || cores=4
RUST_TEST_THREADS=${RUST_TEST_THREADS-$cores}
export RUST_TEST_THREADS
waiting='postgres recovery drill lab watch talk'
# The modules of `make test`: no hosts, seconds each.
language='architecture corpus language schema template words'

group() { # NAME COMMAND...
    name=$1
    shift
    printf '\n== %s\n' "$name"
    begin=$(date +%s)
    ended=ok
    "$@" || {
        ended=FAILED
        failed="$failed $name"
    }
    times="$times$(printf '%-14s %5d s  %s' "$name" $(($(date +%s) - begin)) "$ended")
"
}

# The program, too: building it alone first would build many dependencies a second time, with fewer features.
build() {
    cargo test --locked --no-run
}

lint() {
    cargo fmt --check && rustfmt --check --edition 2024 src/action/*.rs && cargo clippy --locked --all-targets -- -D warnings && scripts
}

scripts() {
    if command -v shellcheck >/dev/null; then
        git ls-files -z '*.sh' .ci/run ':!tests/corpus/wrong' | xargs -0 shellcheck && echo "shellcheck: ok"
    else
        echo "SKIPPED, tier shellcheck: it is not here" >&2
    fi
}

unit() {
    cargo test --locked --lib --bins && cargo test --locked --doc
}

# The tests of modules of the integration binary.
modules() { # MODULE...
    tests=''
    for module in "$@"; do
        found=$(cargo test --locked --quiet --test all -- --list | sed -n "s/^\($module::.*\): test\$/\1/p")
        [ -n "$found" ] || echo "the module $module has no tests"
        tests="$tests $found"
    done
    # shellcheck disable=SC2086  # one word per test
    [ -z "${tests# }" ] || cargo test --locked --test all -- --exact $tests
}

labs() {
    # shellcheck disable=SC2086  # one word each
    RUST_TEST_THREADS=$((RUST_TEST_THREADS * 3)) modules $waiting
}

recovery() {
    REFLOAT_BIN=${CARGO_TARGET_DIR:-target}/debug/refloat sh tests/demo.sh
}

demos() {
    REFLOAT_BIN=${CARGO_TARGET_DIR:-target}/debug/refloat sh tests/demo-twice.sh
}

finish() {
    printf '\nTimes:\n%s%-14s %5d s\n' "$times" all $(($(date +%s) - started))
    [ -z "$failed" ] || {
        echo "FAILED:$failed"
        exit 1
    }
    echo "all groups are ok"
}

group packages sh tests/packages.sh test
[ -z "$failed" ] || finish
group build build
[ -z "$failed" ] || finish
case $which in
    quick)
        group lint lint
        group unit unit
        # shellcheck disable=SC2086  # one word each
        group language modules $language
        group recovery recovery
        ;;
    rest)
        group labs labs
        # Each other module is a group, so none can be forgotten.
        others=$(sed -n 's/^mod \([a-z_]*\);$/\1/p' tests/main.rs)
        for module in $others; do
            case " $language $waiting support " in
                *" $module "*) ;;
                *) group "$module" modules "$module" ;;
            esac
        done
        group demos demos
        ;;
    *)
        echo "usage: groups.sh quick|rest" >&2
        exit 2
        ;;
esac
finish
