# Builds and verifies kitchen.yaml with GitHub Actions; see ../build-hosts.md.
# Use a private repository, because the image contains the cluster's secret.
name: Build the image

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      # Both are optional if the runner has python-apt's templates.
      TRIVET_MIRROR: ${{ vars.TRIVET_MIRROR }}
      TRIVET_SECURITY_MIRROR: ${{ vars.TRIVET_SECURITY_MIRROR }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Install Trivet
        run: npm install --global ./vendor/trivet-*.tgz
      # Other folders of the cache can contain parts of the image, and so secrets.
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/trivet/packages
            ~/.cache/trivet/sqlite-objects
          key: trivet-${{ runner.arch }}-${{ hashFiles('vendor/trivet-*.tgz', 'kitchen.yaml') }}
      - name: Unpack the keys
        env:
          KEYS: ${{ secrets.TRIVET_KEYS }}
        run: |
          mkdir -m 700 "$RUNNER_TEMP/keys"
          printf %s "${KEYS:?Set the secret TRIVET_KEYS}" | base64 -d | tar -xz -C "$RUNNER_TEMP/keys"
      - name: Build and verify
        run: |
          trivet build kitchen.yaml --keys "$RUNNER_TEMP/keys" --out out/image --export-inputs out/inputs
          trivet verify out/image/*.raw.zst --keys "$RUNNER_TEMP/keys"
      - uses: actions/upload-artifact@v7
        with:
          name: kitchen
          path: |
            out
            !out/image/*.raw
          compression-level: 0
          if-no-files-found: error
