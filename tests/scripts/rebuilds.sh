#!/bin/sh
# Times `cargo build --release` after each kind of change. It fails if the program misses a change, or if a change that is
# not to the code compiles the library. It works in a copy of the repository, but edits one source file in place and restores it:
# rustc reuses its work only in the same folder.
set -eu
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# cargo keeps a library for each path of the wrapper, so the copy uses this one
export CARGO_TARGET_DIR RUSTC_WORKSPACE_WRAPPER="$PWD/.cargo/rustc.sh"
cargo build --release --locked
tmp=$(mktemp -d) project=$PWD source=$PWD/src/facts/raft/db.rs
trap '[ ! -e "$tmp/source" ] || cat "$tmp/source" >"$source"; rm -rf "$tmp"' EXIT
trap 'exit 130' INT TERM HUP

fail() {
    echo "FAILED: $*" >&2
    exit 1
}
commit() { git -c user.name=refloat -c user.email= -c commit.gpgsign=false commit --quiet --no-verify --allow-empty -m "$1"; }
timed() { # CHANGE
    began=$(date +%s)
    cargo build --release --locked --quiet --message-format json >"$tmp/built"
    printf '%-28s %3d s\n' "$1" $(($(date +%s) - began))
}
build() { # CHANGE
    timed "$1"
    grep '"kind":\["lib"\].*"name":"refloat"' "$tmp/built" | grep -q '"fresh":true' || fail "$1: the library was compiled"
}
refloat() { (cd "$tmp/empty" && "$CARGO_TARGET_DIR/release/rebuilt" "$@"); }
runbook() { printf 'runbook: new/one\ntitle: %s\nrisk: read-only\nsteps: [ { id: a, show: a } ]\n' "$1" >runbooks/new/one.yaml; }

# The copy keeps the times of its files, so it shares the library. Its program has another name, and replaces nothing.
mkdir "$tmp/a copy" "$tmp/empty"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read --format=posix -cf - -T - | tar -xf - -C "$tmp/a copy"
cd "$tmp/a copy"
sed -i '/^\[\[bin\]\]/,/^name/s/"refloat"/"rebuilt"/' Cargo.toml
mkdir runbooks/new
touch src/main.rs
git init --quiet
commit first
build 'the program alone'

runbook 'It is new'
build 'a new runbook'
refloat runbooks | grep -q '^new/one .*It is new' || fail 'the new runbook is missing'

runbook 'It was edited'
build 'an edit to a runbook'
refloat runbooks | grep -q '^new/one .*It was edited' || fail 'the edit is missing'

rm runbooks/new/one.yaml
build 'a deleted runbook'
if refloat runbooks | grep -q '^new/one '; then fail 'the deleted runbook is still there'; fi

commit second
build 'a commit'
refloat --version | grep -qF "$(git rev-parse --short=9 HEAD)" || fail 'the version does not name the commit'

build 'nothing'
if grep -q '"fresh":false' "$tmp/built"; then fail 'nothing changed, and something was compiled'; fi

cd "$project"
cp "$source" "$tmp/source"
sed -i 's/^    let (indexes, config) = (fields.*/    std::hint::black_box(indexes.len() + config.len());\n&/' "$source"
if cmp -s "$source" "$tmp/source"; then fail "$source has changed, so the edit no longer applies"; fi
timed 'an edit to src/facts'
