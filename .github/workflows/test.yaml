name: Tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: true

env:
  TRIVET_MIRROR: ${{ vars.TRIVET_MIRROR }}
  TRIVET_SECURITY_MIRROR: ${{ vars.TRIVET_SECURITY_MIRROR }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      # Without root, the tests with containers would be skipped.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run

  newest-npm:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: latest
      - run: npm install -g npm@latest
      - run: npm run pack && npm install -g ./trivet-*.tgz
      - run: trivet recipe new kitchen && trivet build kitchen.yaml --quick
        working-directory: ${{ runner.temp }}
