# SPDX-License-Identifier: Apache-2.0
#
# The full check. Together, its parts take longer than one job may.
name: night
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  DEBIAN_FRONTEND: noninteractive
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        command:
          - check --all release
          - check --all clang-tidy plain
          - check --all asan
          - check --all tsan
          - conformance
          - soak
    runs-on: ${{ vars.SKERRY_RUNNER || 'ubuntu-24.04' }}
    container:
      image: debian:12
      # The tests reap processes, trace them, and make network namespaces.
      options: --init --privileged
    timeout-minutes: 360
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
      - run: ./dev ${{ matrix.command }}
