name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: # scripts/test installs Debian's packages, as root
      image: python:3.11-bookworm
      options: --init --shm-size 2g # to reap killed processes; for the browsers
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests run earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The checkout and $HOME belong to the runner's account, which git and Firefox reject.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: HOME=/root .ci/run
