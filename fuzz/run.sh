#!/bin/sh
# Fuzzes our parsers and the rendering of diagnostics for SECONDS (600), on one core. Needs `cargo install cargo-fuzz`.
# What it finds is in fuzz/artifacts; `cargo fuzz run -D -s none parsers FILE` repeats it.
set -eu
cd "$(dirname "$0")"
cp ../Cargo.lock .
mkdir -p corpus/parsers

# seed PARSER FILE...: first inputs for the parser of that number in tests/language/any_text/feed.rs
seed() {
    parser=$1
    shift
    for file in "$@"; do
        { printf '%b' "\\00$parser"; head -c 2000 "$file"; } >"corpus/parsers/$parser-$(cksum <"$file" | tr ' ' -)"
    done
}
seed 0 ../tests/fixtures/corpus/wrong/*.yaml
seed 1 ../tests/fixtures/corpus/wrong/*inventory*.yaml
seed 2 ../templates/*/*.hbs
seed 3 ../packaging/*.sh

# without a sanitizer, stable Rust is enough; refloat has no unsafe code
exec nice -n 15 cargo fuzz run --dev --sanitizer none parsers -- \
    -dict=words.dict -max_len=2048 -timeout=20 -max_total_time="${1:-600}"
