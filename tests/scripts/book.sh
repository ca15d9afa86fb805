#!/bin/sh
# `make book`: builds the manual as a site with search, in target/book/site.
# Links to other files of the repository lead to SOURCE_URL, by default to this checkout.
set -eu
cd "$(dirname "$0")/../.."
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
book=$target/book source=${SOURCE_URL:-file://$PWD}
PATH=$PATH:$target/mdbook/bin
if ! command -v mdbook >/dev/null; then
    command -v micromamba >/dev/null || { echo 'install mdBook 0.5, or micromamba to fetch it' >&2 && exit 1; }
    micromamba create -qy -p "$target/mdbook" -c conda-forge mdbook=0.5.2
fi

# mdBook reads one folder, and three pages lie above `docs`.
rm -rf "$book"
mkdir -p "$book/src"
cp .config/book.toml "$book"
cp docs/* CHANGELOG.md CONTRIBUTING.md "$book/src"
cp README.md "$book/src/index.md"
sed -Ei -e 's#\]\((\.\./|docs/)#](#g' -e 's#\]\(README\.md#](index.md#g' -e 's#\]\(SUMMARY\.md#](toc.html#g' \
    -e "s#\]\(([a-z]+/|LICENSE-)#]($source/\1#g" "$book"/src/*.md
mdbook build "$book"
echo "Open $book/site/index.html"
