#!/bin/bash
# `make nightly-red`: a night can fail. It plants a fault in a recovery of Consul, in a resume and in the server, and expects
# that each turns a piece red that runs every night. It records no result. Needs root.
set -euo pipefail
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
sh tests/scripts/packages.sh nightly

plant() { # FILE SED
    sed "$2" "$1" >"$work/copy/$1"
    ! cmp -s "$1" "$work/copy/$1" || { echo "$1 has changed, so this no longer applies: $2" >&2 && exit 2; }
}

mkdir "$work/copy"
git ls-files -z | tar --null -cf - -T - | tar -xf - -C "$work/copy"
# a lost server that comes back is not fenced
plant runbooks/consul/parts/late-fence.part.yaml 's/^    reach: later .*/&\n    when: run.id == ""/'
# a resume forgets what the finished steps have found
plant src/exec/replay/mod.rs '/^ *self.replay_units(at, state, step, hosts);/d'
# the token of another login is accepted
plant src/serve/access/id_token.rs '/=> Err(TokenError::Nonce)/d'
# with its own version and name it shares the libraries, and replaces nothing that was built before
sed -i -e '/^version = \|^refloat-/s/\(version = "[^"]*\)"/\1-planted"/' -e '/^\[\[bin\]\]/,/^name/s/"refloat"/"planted"/' "$work/copy/Cargo.toml"
env -C "$work/copy" CARGO_TARGET_DIR="$target" cargo build --quiet --offline --bin planted 2>"$work/build" || { cat "$work/build" >&2 && exit 2; }
git -C "$work/copy" init -q
git -C "$work/copy" -c user.name=test -c user.email=test@example.com commit -qm planted --allow-empty
cargo test --quiet --locked --no-run --test all
export REFLOAT_BIN=$target/debug/planted REFLOAT_NIGHT=$work REFLOAT_REQUIRE=all CARGO_TARGET_DIR=$target
python3 -B tests/scripts/nightly --list | awk -F '\t' '$2 == "required"' >"$work/pieces"

# Runs the piece that has these words in its line, and ends it at the first sign of the fault.
goes_red() { # FOLDER WORDS SIGN
    IFS=$'\t' read -r piece _ command < <(grep -Fm 1 -- "$2" "$work/pieces")
    : >"$work/log"
    set -m # a job of its own gets Ctrl-C as a whole
    env -C "$1" bash -c "$command" >"$work/log" 2>&1 </dev/null &
    set +m
    job=$!
    sign=$(grep -Em 1 -- "$3" < <(tail -n +1 -f --pid $job "$work/log")) || :
    kill -INT -- -$job 2>/dev/null || :
    if ! wait $job && [ -n "$sign" ]; then
        echo "$piece is red: $sign"
    else
        tail "$work/log" >&2
        echo "$piece has not found its fault" >&2
        ended=1
    fi
}

ended=0
# an outage reads the runbooks of its folder
goes_red "$work/copy" 'power_off consul-2 consul-3; partition consul-1' 'got harm'
goes_red . 'test.sh kills-resume' 'FAIL .* e2e::crash::'
goes_red . 'test.sh browser' 'FAIL .* serve::access::oidc::'
exit $ended
