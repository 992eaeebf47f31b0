# Runs one test command in a container with Docker's default privileges.
name: Test

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container: # scripts/test installs Debian's packages, as root
      image: python:3.14-bookworm
      options: --init --shm-size 2g # to reap killed processes; for the browsers
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests run the last release
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The checkout and $HOME belong to the runner's account, which git and Firefox reject.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: HOME=/root ${{ inputs.command }}
