# Runs each piece of `make nightly` as a job, in the same container as CI.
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
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      pieces: ${{ steps.list.outputs.pieces }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "pieces=$(bash tests/scripts/nightly.sh --list | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: make build
      - uses: actions/upload-artifact@v6
        with:
          name: refloat
          path: target/release/refloat
          retention-days: 1

  piece:
    name: ${{ matrix.piece }}
    needs: [list, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        piece: ${{ fromJSON(needs.list.outputs.pieces) }}
    container:
      image: rust:1.95-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/download-artifact@v7
        with:
          name: refloat
          path: /opt/refloat
      - name: Run the piece
        working-directory: /srv/refloat
        env:
          PIECE: ${{ matrix.piece }}
          REFLOAT_BIN: /opt/refloat/refloat
        run: |
          chmod +x "$REFLOAT_BIN"
          make nightly ONLY="$PIECE"
