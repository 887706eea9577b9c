name: Nightly checks

on:
  schedule:
    - cron: "23 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  TRIVET_MIRROR: ${{ vars.TRIVET_MIRROR }}
  TRIVET_SECURITY_MIRROR: ${{ vars.TRIVET_SECURITY_MIRROR }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      # The runner lacks the charts and servers that some tests need. The record names the skipped ones.
      - run: sudo --preserve-env env "PATH=$PATH" npm run release:check -- --again --allow-skipped --shard ${{ matrix.shard }}/16
      - if: ${{ !cancelled() }}
        run: sudo --preserve-env env "PATH=$PATH" npm run release:check -- --rotation --again --allow-skipped --shard ${{ matrix.shard }}/16
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: checks-${{ matrix.shard }}
          path: |
            out/release-check
            qemu-tests/release/results
