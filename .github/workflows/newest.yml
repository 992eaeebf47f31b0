# Finds out whether a new Python or a new version of a dependency breaks zmqchat.
name: Newest versions

on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        command:
          - scripts/test --newest
          - .ci/run --unpinned
    uses: ./.github/workflows/test.yml
    with:
      command: ${{ matrix.command }}
