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

defaults:
  run:
    shell: bash
    working-directory: /srv/refloat

jobs:
  gate:
    name: Gate
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: rust:1.95-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: rustup component add clippy rustfmt
      - run: bash .ci/run
