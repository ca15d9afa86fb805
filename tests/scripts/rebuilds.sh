#!/bin/sh
# Times `cargo build --release` after each kind of change. It fails if the program misses a change, or if a change that is
# not to the code compiles a crate below `src`. It works in a copy of the repository, but edits one source file in place and restores it:
# rustc reuses its work only in the same folder.
set -eu
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TARGET_DIR
cargo build --release --locked
tmp=$(mktemp -d) project=$PWD source=$PWD/src/systems/consul/survey.rs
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
    if grep '"name":"refloat_' "$tmp/built" | grep -q '"fresh":false'; then fail "$1: a crate was compiled"; fi
}
refloat() { (cd "$tmp/empty" && "$CARGO_TARGET_DIR/release/rebuilt" "$@"); }
runbook() { printf 'runbook: new/one\ntitle: %s\nrisk: read-only\nsteps: [ { id: a, show: a } ]\n' "$1" >runbooks/new/one.yaml; }

# The copy keeps the times of its files, so it shares the crates. Its package has another version and program, and replaces nothing.
mkdir "$tmp/a copy" "$tmp/empty"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read --format=posix -cf - -T - | tar -xf - -C "$tmp/a copy"
cd "$tmp/a copy"
sed -i -e 's/^version.workspace = true/version = "0.0.0"/' -e '/^\[\[bin\]\]/,/^name/s/"refloat"/"rebuilt"/' Cargo.toml
cargo update --quiet --offline --workspace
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
tests() { cargo test --locked --quiet -p refloat-systems >/dev/null; }
program() { cargo build --locked --quiet; }
tests
program
cp "$source" "$tmp/source"
for goal in tests program; do
    sed "s/strays.len() > 1/strays.len() + \"$goal\".len() > 1 + ${#goal}/" "$tmp/source" >"$source"
    if cmp -s "$source" "$tmp/source"; then fail "$source has changed, so the edit no longer applies"; fi
    began=$(date +%s)
    "$goal"
    printf '%-28s %3d s\n' "src/systems, to its $goal" $(($(date +%s) - began))
done
timed 'src/systems, to a release'
