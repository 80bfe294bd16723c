# SPDX-License-Identifier: Apache-2.0
#
# What every change has to pass.
name: change
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: change-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
env:
  CCACHE_DIR: /var/cache/ccache
jobs:
  ci:
    runs-on: ${{ vars.SKERRY_RUNNER || 'ubuntu-24.04' }}
    container:
      image: debian:12
      # The tests reap processes, trace them, and make network namespaces.
      options: --init --privileged
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install --yes bzip2 ca-certificates git zstd
      - uses: actions/checkout@v7
        with:
          # The record of checks and the tests of upgrades name earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v6
        with:
          path: /var/cache/ccache
          key: ccache-change-${{ github.sha }}
          restore-keys: ccache-change-
      - run: bash .ci/run
