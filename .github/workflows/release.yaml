name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  TRIVET_MIRROR: ${{ vars.TRIVET_MIRROR }}
  TRIVET_SECURITY_MIRROR: ${{ vars.TRIVET_SECURITY_MIRROR }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - name: The tag names the version of package.json
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - name: The gate has passed with this code
        run: npm run release:check -- --list
      - run: npm run release:build
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: out/release
          if-no-files-found: error

  # Only this job may write, and it runs no code of the project or its dependencies.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file NOTES.md SHA256SUMS trivet-*
