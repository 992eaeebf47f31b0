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
          - .ci/run --shard=1/4
          - .ci/run --shard=2/4
          - .ci/run --shard=3/4
          - .ci/run --shard=4/4
    uses: ./.github/workflows/test.yml
    with:
      command: ${{ matrix.command }}
