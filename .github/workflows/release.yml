# SPDX-License-Identifier: Apache-2.0
#
# For a tag such as v1.2.3: a draft release with the packages and their checksums.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  DEBIAN_FRONTEND: noninteractive
jobs:
  package:
    runs-on: ${{ vars.SKERRY_RUNNER || 'ubuntu-24.04' }}
    container:
      image: debian:12
    timeout-minutes: 240
    steps:
      - run: apt-get update && apt-get install --yes bzip2 ca-certificates git zstd
      - uses: actions/checkout@v7
        with:
          # The record of checks and the tests of upgrades name earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - name: The tag names the version in skerry/base/version.h
        run: grep -F "\"${GITHUB_REF_NAME#v}\"" skerry/base/version.h
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./dev package
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/package
          if-no-files-found: error
  draft:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Skerry ${GITHUB_REF_NAME#v}" ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
