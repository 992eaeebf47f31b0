name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        command:
          - scripts/test # proves that the quick tests need no server
          - scripts/test --oldest
          - .ci/run --shard=1/4
          - .ci/run --shard=2/4
          - .ci/run --shard=3/4
          - .ci/run --shard=4/4
    uses: ./.github/workflows/test.yml
    with:
      command: ${{ matrix.command }}

  containers: # on the runner itself, which has Docker
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the upgrade from the last release
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends pebble
      - run: sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: python3 -m venv .venv && .venv/bin/pip install --constraint constraints.txt --editable '.[test]'
      - run: sudo ZMQCHAT_REQUIRE_ALL=1 .venv/bin/python -m pytest --all tests/system/containers
