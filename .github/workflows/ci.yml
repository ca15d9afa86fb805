# The tests need Debian 12 and root. Their labs make namespaces and mounts, so the container is privileged, reaps orphans, and
# has a /tmp that is no overlay.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  CARGO_INCREMENTAL: 0
  # A test fails if a program is missing, and is not skipped.
  REFLOAT_REQUIRE: all

defaults:
  run:
    shell: bash
    working-directory: /srv/refloat

jobs:
  lint:
    name: Lint
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: rustup component add clippy rustfmt
      - run: make lint

  quick:
    name: Quick tests
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: rust:1.95-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      # Some quick tests use shells and tools that `make test` does not ask for.
      - run: sh tests/scripts/packages.sh test-all
      - run: make test

  slow:
    name: Slow tests
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: rust:1.95-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Install the programs that Debian 12 lacks
        run: |
          apt-get update
          sh tests/scripts/packages.sh test-all
          sh tests/scripts/programs.sh >"$RUNNER_TEMP/variables"
      - name: Run make test-slow
        run: |
          source "$RUNNER_TEMP/variables"
          make test-slow
