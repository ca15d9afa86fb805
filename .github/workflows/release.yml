# Publishes the static program and the Debian package for a tag such as v1.2.3, after CI has passed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The package needs the C library of its build machine or a newer one.
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The runner owns the checkout, and the build asks git for the commit.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the version
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: make static
      - run: make deb
      - name: Name the files, and list their checksums
        run: |
          version=${GITHUB_REF_NAME#v}
          mkdir release
          cp target/dist/refloat-static "release/refloat-$version-$(uname -m)-linux"
          cp target/dist/refloat.deb "release/refloat_$version-1_$(dpkg --print-architecture).deb"
          cp CHANGELOG.md release
          cd release
          sha256sum refloat* >SHA256SUMS
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release
          if-no-files-found: error

  publish:
    needs: [ci, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: release
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: >-
          gh release create "$GITHUB_REF_NAME" release/* --verify-tag --title "refloat ${GITHUB_REF_NAME#v}"
          --notes "Read CHANGELOG.md before you upgrade."
