#!/bin/sh
# Compiles refloat with clippy in place of rustc, so one pass both lints and builds.
exec "$(dirname "$0")/../.cargo/rustc.sh" clippy-driver "$@" -D warnings
