# Runs `make nightly` in the same container as CI, and checks the dependencies against the latest advisories.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: cargo install --locked cargo-deny
      - run: cargo deny check advisories licenses sources

  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: rust:1.95-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      # The pieces take turns by the results of the nights before, which this job does not commit.
      - uses: actions/cache/restore@v5
        with:
          path: /srv/refloat/tests/nightly.tsv
          key: nightly-${{ github.run_id }}
          restore-keys: nightly-
      - run: make nightly
        working-directory: /srv/refloat
      - if: always()
        uses: actions/cache/save@v5
        with:
          path: /srv/refloat/tests/nightly.tsv
          key: nightly-${{ github.run_id }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: /srv/refloat/target/nightly/*.log
